import assert from 'node:assert/strict'
import { test } from 'node:test'
import { median, Medians } from '../../bench/runner/medians.ts'
import type { Environment, Measurement } from '../../bench/runner/results.ts'

function rate(server: string, repetition: number, operationsPerSecond: number): Measurement {
  return {
    type: 'measurement',
    server,
    repetition,
    case: 'reads 50 × 1',
    figures: { operationsPerSecond },
  }
}

test('the median of an even number of values is the mean of the middle ones', () => {
  assert.equal(median([3, 1, 2]), 2)
  assert.equal(median([4, 1, 2, 3]), 2.5)
  assert.equal(median([]), undefined)
})

const reads = { title: 'Reads', case: 'reads 50 × 1', figure: 'operationsPerSecond' }

test('a ratio compares the runs of the same round', () => {
  const medians = new Medians([
    rate('apache', 1, 10_000),
    rate('quorate', 1, 30_000),
    rate('apache', 2, 20_000),
    rate('quorate', 2, 20_000),
    rate('apache', 3, 30_000),
    rate('quorate', 3, 60_000),
  ])
  assert.match(medians.table('Rate', [reads]), /^\| Reads \| 20,000 \| 30,000 \|$/m)
  assert.equal(medians.relativeTo('apache').withRange('quorate', reads), '2 (1–3)')
})

test('what was not measured is a dash', () => {
  const medians = new Medians([rate('apache', 1, 10_000)])
  assert.match(medians.table('Rate', [{ ...reads, case: 'writes' }]), /^\| Reads \| – \|$/m)
})

test('a caption names the version, and omits its machine only if the page has named the same one', () => {
  const environment: Environment = {
    type: 'environment',
    startedAt: '2026-01-02T03:04:05Z',
    version: '1.2.0-dev',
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
  assert.equal(caption(2), 'One run of Quorate 1.2.0-dev, 2026-01-02.')
  assert.equal(
    caption(8),
    'One run of Quorate 1.2.0-dev on 8 cores (AMD EPYC, 24 GB, Linux 6.1, Node 24.1.0), 2026-01-02.',
  )
})
