/**
 * Runs test files: by default the fast ones, which need no third-party program.
 *
 *     npm test
 *     npm run test:slow
 *     npm test -- 'packages/tree/test/*.test.ts'
 *     npm run test:interop -- 'interop/kills/*.test.ts' --name raft
 */
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { readText } from './repository.ts'
import { findTests, kindOf, runTests, lowCpuFlags, testsOfKind } from './test-runner.ts'

/** A file with this comment changes the state of its process, for example its environment or its module hooks. */
const ownProcess = '// Runs in a process of its own'

const { values, positionals } = parseArgs({
  options: {
    kind: { type: 'string', default: 'fast' },
    // Tests of real servers spend much of their time waiting.
    jobs: { type: 'string', default: String(availableParallelism() + 1) },
    name: { type: 'string' },
  },
  allowPositionals: true,
})
const files = positionals.length > 0 ? findTests(positionals) : testsOfKind(values.kind)
const isFast = files.every((file) => kindOf(file) === 'fast')

// Neighbours in the sorted list import much the same source, and share the compiler's optimised code.
const batchSizeMax = isFast ? 120 : 6
const alone = files.filter(
  (file) => kindOf(file) === 'interop' || readText(file).includes(ownProcess),
)
const shared = files.filter((file) => !alone.includes(file))
const batches = Map.groupBy(shared, (_, index) => Math.floor(index / batchSizeMax))

const passed = runTests({
  batches: [...batches.values(), ...alone.map((file) => [file])],
  concurrency: Number(values.jobs),
  timeoutMs: isFast ? 300_000 : 900_000,
  namePattern: values.name,
  nodeFlags: isFast ? lowCpuFlags : [],
})
process.exitCode = passed ? 0 : 1
