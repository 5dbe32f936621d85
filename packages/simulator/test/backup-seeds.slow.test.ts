/** Seeds with backups pass in every engine, reach each of their faults, and are deterministic. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RunRequest } from '../src/run-request.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { useSeedProcess } from './partitions/passes.ts'

const passes = useSeedProcess()
const situations = [
  'clock steps',
  'lost log files',
  'lost replies',
  'power failures of the store',
  'refused requests',
  'removals',
  'restored ensembles',
  'stalls',
  'terms that end during an upload',
  'trial restores',
]

function requestOf(seed: number): RunRequest {
  return {
    seed,
    topology: {},
    consensus: consensusNames[seed % 3],
    partitions: false,
    backups: true,
  }
}

test('seeds with backups pass, and reach every situation', async () => {
  const reached = new Set<string>()
  const requests = [
    ...Array.from({ length: 20 }, (_, at) => requestOf(at + 2)),
    { ...requestOf(1), partitions: true },
    { ...requestOf(2), storage: 'stored' as const },
    { ...requestOf(3), topology: { isStandalone: true } },
  ]
  for (const request of requests) {
    const result = await passes(request)
    for (const code of result.reports.keys()) reached.add(code)
  }
  const missed = situations.filter((name) => !reached.has(`BACKUPS ${name}`))
  assert.deepEqual(missed, [])
})

test('a seed with backups gives the same run twice', async () => {
  const first = await passes(requestOf(4))
  assert.equal((await passes(requestOf(4))).hash, first.hash)
})
