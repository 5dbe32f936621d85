/**
 * Runs the tests that need no third-party program. Files named `*.slow.test.ts` are a suite of their own.
 *
 *     npm test
 *     npm run test:slow
 *     npm test -- 'packages/tree/test/*.test.ts'
 */
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { readText } from './repository.ts'
import { findTests, runTests } from './test-runner.ts'

/** A file with this comment changes the state of its process, for example its environment or its module hooks. */
const ownProcess = '// Runs in a process of its own'

const { values, positionals } = parseArgs({
  options: { slow: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const isSlow = (file: string): boolean => file.endsWith('.slow.test.ts')
const files =
  positionals.length > 0
    ? findTests(positionals)
    : findTests(['{packages/*,scripts}/test/**/*.test.ts']).filter(
        (file) => isSlow(file) === values.slow,
      )

// Neighbours in the sorted list import much the same source, and share the compiler's optimised code.
const batchSizeMax = files.some(isSlow) ? 6 : 50
const alone = files.filter((file) => readText(file).includes(ownProcess))
const shared = files.filter((file) => !alone.includes(file))
const batches = Map.groupBy(shared, (_, index) => Math.floor(index / batchSizeMax))

const passed = runTests({
  // The simulator's batches are the longest, and come late in the alphabet.
  batches: [...[...batches.values()].toReversed(), ...alone.map((file) => [file])],
  // Tests of real servers spend much of their time waiting.
  concurrency: availableParallelism() + 1,
  timeoutMs: files.some(isSlow) ? 900_000 : 300_000,
})
process.exitCode = passed ? 0 : 1
