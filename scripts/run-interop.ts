/**
 * Runs the tests against third-party programs. Most of their time is spent waiting for timeouts, so several files run at once.
 *
 *     npm run test:interop
 *     npm run test:interop -- 'interop/mixed/*.test.ts'
 */
import { findTests, runTests } from './test-runner.ts'

/** These depend on how fast a server or a client responds. */
const exclusive =
  /^interop\/(?:client\/installation|crash\/stall|ensemble\/slow-disk|security\/client-tls)/
/**
 * These keep many processes busy, or have sessions that a loaded machine would lose. The console's tests must not run beside the fault
 * runs, which add network interfaces: Chromium then aborts its pending requests.
 */
const demanding =
  /^interop\/(?:changes\/|console\/|continuity\/|testkit\/|kills\/kills|cuts\/|mixed\/(?:mixes|observer-masters)|scaling\/autoscale)/
/** The longest files start first, so that they do not end up running alone. */
const longest = /^interop\/(?:faults\/faults|install\/install|recipes\/)/

const chosen = process.argv.slice(2)
const files = findTests(chosen.length === 0 ? ['interop/**/*.test.ts'] : chosen).toSorted(
  (a, b) => Number(longest.test(b)) - Number(longest.test(a)),
)
const phases = Map.groupBy(files, (file) =>
  exclusive.test(file) ? 1 : demanding.test(file) ? 2 : 3,
)
const results = [...phases].map(([concurrency, phase]) =>
  runTests({ batches: phase.map((file) => [file]), concurrency, timeoutMs: 900_000 }),
)
process.exitCode = results.every(Boolean) ? 0 : 1
