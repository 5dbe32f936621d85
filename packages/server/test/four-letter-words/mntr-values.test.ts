import assert from 'node:assert/strict'
import { it } from 'node:test'
import { counter, gauge, metricSet, summary } from '@quorate/replica/monitoring/metric-set'
import { mntrValuesOf } from '../../src/four-letter-words/mntr-values.ts'

it('names and formats each kind of declared metric, and leaves out what has no value', () => {
  const totals = { count: 2, sum: 5, min: 1, max: 4 }
  const labelled = { labels: ['kind'] }
  const metrics = metricSet<void>([
    counter('quorate_a_total', '', () => 1),
    counter('b_total', '', () => 2.9),
    gauge('quorate_c', '', () => 0.5, { isFraction: true, mntr: 'c' }),
    gauge('quorate_hidden', '', () => 1, { mntr: false }),
    gauge('quorate_absent', '', () => undefined),
    gauge(
      'd',
      '',
      () => [
        [{ kind: 'x' }, 3],
        [{ kind: 'y' }, undefined],
      ],
      labelled,
    ),
    summary('e', '', () => [[{ kind: 'x' }, totals]], labelled),
  ])
  assert.deepEqual(Object.fromEntries(mntrValuesOf(metrics.measure())), {
    quorate_a: 1,
    b_total: 2,
    c: '0.5',
    d_x: 3,
    avg_e_x: '2.5',
    min_e_x: 1,
    max_e_x: 4,
    cnt_e_x: 2,
    sum_e_x: 5,
  })
})
