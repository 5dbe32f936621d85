import assert from 'node:assert/strict'
import { it } from 'node:test'
import { mntrNameOf } from '@quorate/replica/monitoring/metric-set'
import { featureMetrics } from '@quorate/server/features/index'
import { viewMetrics } from '@quorate/server/four-letter-words/view-metrics'
import { coreMetrics } from '@quorate/server/monitoring/core-metrics'
import { metricGroups, metricTable } from '../../src/metrics/table/index.ts'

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
