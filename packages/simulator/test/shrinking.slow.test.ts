import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RunRequest } from '../src/run-request.ts'
import { shrink } from '../src/shrinking.ts'
import { simulationDefaults, type SimulationResult } from '../src/simulation.ts'

/** A run in which `checker` has found something; undefined: nobody has. */
function resultOf(seed: number, checker: string | undefined): SimulationResult {
  const violation =
    checker === undefined ? undefined : { checker, message: '', step: 1_000, atUs: 4e6, tail: [] }
  return {
    seed,
    topology: { isStandalone: false, voterCount: 3, observerCount: 0, spareCount: 0 },
    hash: '',
    steps: 1_000,
    virtualMs: 4_000,
    replyCount: 0,
    recoveryCount: 0,
    leaderCount: 0,
    faultHits: new Map(),
    reports: new Map(),
    outcomes: new Map(),
    violation,
  }
}

/** What it takes to fail: two kinds of faults, three clients, and some time and events. */
function findingsOf(request: RunRequest): string | undefined {
  const { clientCount = simulationDefaults.clientCount, durationMs = 0, stepsMax = 1e9 } = request
  const faults = request.faultNames
  const isThere = (name: string): boolean => faults?.includes(name) ?? true
  if (clientCount < 3 || durationMs < 900 || stepsMax < 400) return undefined
  if (!isThere('disk.full')) return undefined
  return isThere('process.kill') ? 'total-order' : 'liveness'
}

async function shrunkIn(runsMax: number): Promise<{ request: RunRequest; runs: number }> {
  let runs = 0
  const run = async (request: RunRequest): Promise<SimulationResult> => {
    runs++
    return resultOf(request.seed, findingsOf(request))
  }
  const first = { seed: 5, topology: {} }
  const { request } = await shrink(first, resultOf(5, 'total-order'), { run, runsMax })
  return { request, runs }
}

test('a run is made smaller as long as the same checker finds something', async () => {
  const { request } = await shrunkIn(500)
  assert.deepEqual(new Set(request.faultNames), new Set(['disk.full', 'process.kill']))
  assert.equal(request.clientCount, 3)
  assert.ok(request.durationMs! >= 900 && request.durationMs! < 1_800, `${request.durationMs} ms`)
  assert.ok(request.stepsMax! >= 400 && request.stepsMax! < 460, `${request.stepsMax} events`)
  assert.equal(findingsOf(request), 'total-order')
})

test('no more runs are spent than are allowed, and what they found is kept', async () => {
  const { request, runs } = await shrunkIn(5)
  assert.equal(runs, 5)
  assert.equal(findingsOf(request), 'total-order')
})
