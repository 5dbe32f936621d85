import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Histogram } from '@quorate/replica/monitoring/histogram'
import { mntrNameOf } from '@quorate/replica/monitoring/metric-set'
import { resolveConfig } from '@quorate/config/server-config'
import { Server } from '@quorate/server/server'
import { featureMetrics } from '@quorate/server/features/index'
import { viewMetrics } from '@quorate/server/four-letter-words/view-metrics'
import { coreMetrics } from '@quorate/server/monitoring/core-metrics'
import { takeReading } from '../../src/metrics/reading.ts'
import { metricGroups, metricTable } from '../../src/metrics/table/index.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'

function repeated(names: readonly (string | undefined)[]): unknown[] {
  return names.filter((name, at) => name !== undefined && names.indexOf(name) !== at)
}

it('gives each metric a valid name of its own in /metrics and in mntr', () => {
  const names = metricTable.map(({ name }) => name)
  for (const name of names) assert.match(name, /^[a-z][a-z0-9_]*$/)
  assert.deepEqual(repeated(names), [])
  const declared = [viewMetrics, coreMetrics, featureMetrics].flatMap((set) => set.declarations)
  assert.deepEqual(repeated(declared.map(mntrNameOf)), [])
})

it('leaves no section of the reference empty', () => {
  for (const { title, metrics } of metricGroups) assert.ok(metrics.length > 0, title)
})

it("still gives a program's own rows the readings of earlier releases", async (t) => {
  const text = `dataDir=${scratchDirectory('data')}\nclientPort=0\nclientPortAddress=127.0.0.1`
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  const server = await Server.start({ config, log: new LineLog() })
  t.after(() => server.stop())
  const reading = takeReading({
    config,
    operations: () => server.operations,
    httpsExpiresAtMs: () => undefined,
    eventLoopDelays: () => new Histogram([]),
  })
  assert.equal(reading.serving?.nodeCount, 5)
  assert.equal(reading.figure('quorate_ready'), 1)
  assert.equal(reading.figure('unknown'), undefined)
  assert.deepEqual([reading.groups, reading.ensemble], [[], undefined])
  assert.equal(reading.autopilot.enabled, false)
})
