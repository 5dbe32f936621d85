import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renderStandalone } from '../../bench/apache/apache-report.ts'
import { median, Medians } from '../../bench/runner/medians.ts'
import type { Environment, Measurement } from '../../bench/runner/results.ts'

function rate(server: string, repetition: number, operationsPerSecond: number): Measurement {
  return {
    type: 'measurement',
    server,
    repetition,
    case: 'reads 50 × 1',
    figures: { operationsPerSecond, serverCpuSecondsPer1000: 0.01, p99Us: 1_500 },
  }
}

test('the median of an even number of values is the mean of the middle ones', () => {
  assert.equal(median([3, 1, 2]), 2)
  assert.equal(median([4, 1, 2, 3]), 2.5)
  assert.equal(median([]), undefined)
})

test('a row has both medians and the ratio of them, not the median of ratios', () => {
  const lines = [
    rate('apache', 1, 10_000),
    rate('quorate', 1, 30_000),
    rate('apache', 2, 20_000),
    rate('quorate', 2, 20_000),
    rate('apache', 3, 30_000),
    rate('quorate', 3, 40_000),
  ]
  assert.match(
    renderStandalone(new Medians(lines)),
    /^\| reads 50 × 1 \| 20,000 \| 30,000 \| 1\.50 \| 1\.00 \| 1,500 \| 1,500 \|$/m,
  )
})

test('what was not measured is a dash', () => {
  assert.match(
    renderStandalone(new Medians([rate('apache', 1, 10_000)])),
    /^\| reads 50 × 1 \| 10,000 \| – \| – \| – \| 1,500 \| – \|$/m,
  )
})

test('a caption omits its machine only if the page has named the same one', () => {
  const environment: Environment = {
    type: 'environment',
    startedAt: '2026-01-02T03:04:05Z',
    host: 'linux-x64-2cpu',
    cpu: 'AMD EPYC',
    cpuCount: 2,
    memoryGb: 24,
    kernel: '6.1.0',
    node: 'v24.1.0',
  }
  const { machine } = new Medians([environment])
  const caption = (cpuCount: number): string =>
    new Medians([{ ...environment, cpuCount }, rate('quorate', 1, 1)], machine).conditions
  assert.equal(caption(2), 'One run, 2026-01-02.')
  assert.equal(
    caption(8),
    'One run on 8 cores (AMD EPYC, 24 GB, Linux 6.1, Node 24.1.0), 2026-01-02.',
  )
})
