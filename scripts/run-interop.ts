/**
 * Runs the tests against third-party programs. Most of their time is spent waiting for timeouts, so several files run at once.
 *
 *     npm run test:interop
 *     npm run test:interop -- --long
 *     npm run test:interop -- 'interop/mixed/*.test.ts'
 */
import { parseArgs } from 'node:util'
import { findTests, runTests } from './test-runner.ts'

/** These take minutes each and would not fit into CI's time, so they are a suite of their own. */
const long =
  /^interop\/(?:changes\/|continuity\/|cuts\/|floods\/|deploy\/chart-upgrade|faults\/faults|install\/install|kills\/kills|mixed\/(?:mixes|observer-masters))/
/** These depend on how fast a server or a client responds. */
const exclusive =
  /^interop\/(?:client\/installation|floods\/|crash\/stall|ensemble\/slow-disk|security\/client-tls)/
/**
 * These keep many processes busy, or have sessions that a loaded machine would lose. The console's tests must not run beside the fault
 * runs, which add network interfaces: Chromium then aborts its pending requests.
 */
const demanding =
  /^interop\/(?:changes\/|console\/|continuity\/|testkit\/|kills\/kills|cuts\/|mixed\/(?:mixes|observer-masters)|scaling\/autoscale)/
/** The longest files start first, so that they do not end up running alone. */
const longest = /^interop\/(?:faults\/faults|foreign\/failover|install\/install|recipes\/)/

const { values, positionals } = parseArgs({
  options: { long: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const chosen =
  positionals.length > 0
    ? findTests(positionals)
    : findTests(['interop/**/*.test.ts']).filter((file) => long.test(file) === values.long)
const files = chosen.toSorted((a, b) => Number(longest.test(b)) - Number(longest.test(a)))
const phases = Map.groupBy(files, (file) =>
  exclusive.test(file) ? 1 : demanding.test(file) ? 2 : 3,
)
const results = [...phases].map(([concurrency, phase]) =>
  runTests({ batches: phase.map((file) => [file]), concurrency, timeoutMs: 900_000 }),
)
process.exitCode = results.every(Boolean) ? 0 : 1
