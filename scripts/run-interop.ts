/**
 * Runs the tests against third-party programs. Most of their time is spent waiting for timeouts, so two files run at once.
 *
 *     npm run test:interop
 *     npm run test:interop -- 'interop/mixed/*.test.ts'
 */
import { findTests, runTests } from './test-runner.ts'

/** These run alone: they rebuild the command that the other tests start, or they depend on how fast a server responds. */
const exclusive =
  /^interop\/(?:install\/install|testkit\/|client\/installation|crash\/stall|ensemble\/slow-disk|security\/client-tls)/

const chosen = process.argv.slice(2)
const files = findTests(chosen.length === 0 ? ['interop/**/*.test.ts'] : chosen)

const phases = [
  { files: files.filter((file) => !exclusive.test(file)), concurrency: 2 },
  { files: files.filter((file) => exclusive.test(file)), concurrency: 1 },
]
const results = phases
  .filter((phase) => phase.files.length > 0)
  .map((phase) =>
    runTests({
      batches: phase.files.map((file) => [file]),
      concurrency: phase.concurrency,
      timeoutMs: 900_000,
    }),
  )
process.exitCode = results.every(Boolean) ? 0 : 1
