import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawFeatures, featureNames } from '../../src/workload/features.ts'

function drawnWith(asked: Omit<Parameters<typeof drawFeatures>[0], 'seed'>): readonly string[] {
  const runs = Array.from({ length: 60 }, (_, at) => drawFeatures({ ...asked, seed: at + 1 }))
  return [...new Set(runs.flatMap(featureNames))].toSorted()
}

test('sixty seeds draw every feature', () => {
  assert.deepEqual(drawnWith({}), [
    'bursts',
    'data recipes',
    'grants',
    'limits',
    'locks',
    'member recipes',
  ])
})

test('a count of 0 turns off only its own feature', () => {
  assert.deepEqual(
    drawnWith({ tenantClientCount: 0 }),
    drawnWith({}).filter((it) => it !== 'grants'),
  )
})

test('a run that asks for a feature, a workload or autopilot draws no others', () => {
  assert.deepEqual(drawnWith({ tenantClientCount: 3 }), ['grants'])
  assert.deepEqual(drawnWith({ workload: 'queue' }), [])
  assert.deepEqual(drawnWith({ autopilot: true }), [])
})
