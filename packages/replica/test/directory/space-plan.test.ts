import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noUsage, SpaceTally } from '../../src/directory/space-tally.ts'
import { historyShareOf, planSpace } from '../../src/directory/space-plan.ts'

const gib = 2 ** 30
const oneVolume = {
  logFreeBytes: undefined,
  isStored: false,
  isPartitioned: false,
  unitBytes: 2 ** 20,
}
const tree = { ...noUsage, replicaCount: 1, baseBytes: gib, copyBytes: gib, dataBytes: 3 * gib }

test('a large volume may be nearly full of retained files', () => {
  const planWith = (freeBytes: number) =>
    planSpace({ ...oneVolume, freeBytes }, { ...tree, dataBytes: 903 * gib })
  assert.equal(planWith(2.1 * gib).hasDeficit, false)
  assert.equal(planWith(1.9 * gib).hasDeficit, true)
})

test('a snapshot that is being written uses its own reserve', () => {
  const before = planSpace({ ...oneVolume, freeBytes: 3 * gib }, tree)
  const during = planSpace(
    { ...oneVolume, freeBytes: 2 * gib },
    { ...tree, dataBytes: 4 * gib, unfinishedBytes: gib },
  )
  assert.equal(during.data.deficitBytes, before.data.deficitBytes)
  assert.equal(during.creditBytes, before.creditBytes)
})

test('the attempt of a snapshot that can never fit causes no shortage', () => {
  const attempt = { ...tree, dataBytes: 1.8 * gib, unfinishedBytes: 0.7 * gib }
  assert.equal(planSpace({ ...oneVolume, freeBytes: 0 }, attempt).hasDeficit, false)
})

test('a log volume of its own needs no reserve, and sets the interval', () => {
  const plan = planSpace(
    { ...oneVolume, freeBytes: 90 * gib, logFreeBytes: gib / 2 },
    { ...tree, logBytes: gib / 2 },
  )
  assert.deepEqual([plan.hasDeficit, plan.intervalBytes], [false, gib / 8])
})

test('a store that takes most of its volume causes a warning, but is not slowed down', () => {
  const store = { ...tree, baseBytes: 70 * gib, copyBytes: 90 * gib, dataBytes: 80 * gib }
  const plan = planSpace({ ...oneVolume, isStored: true, freeBytes: 20 * gib }, store)
  assert.ok(plan.data.isSmall && !plan.hasDeficit && plan.creditBytes > gib)
})

test('replicas share the reserve and the space of the history', () => {
  const root = new SpaceTally()
  const group = new SpaceTally(root.sums)
  const busy = { ...tree, historyBytes: 2 * gib }
  group.publish(busy)
  const total = root.publish(tree)
  const plan = planSpace({ ...oneVolume, freeBytes: 6 * gib }, total)
  assert.deepEqual(
    [busy, tree].map((own) => historyShareOf(plan, own, total)),
    [2 * gib, gib],
  )
  assert.deepEqual(group.publish(noUsage), tree)
})

test('a file that one replica removes does not enlarge the volume for another', () => {
  const root = new SpaceTally()
  const group = new SpaceTally(root.sums)
  const spareBytesAt = (freeBytes: number): number =>
    planSpace({ ...oneVolume, freeBytes }, group.publish(tree)).data.spareBytes
  root.publish({ ...tree, dataBytes: tree.dataBytes + gib })
  const before = spareBytesAt(6 * gib)
  root.deduct({ volume: 'data', bytes: gib })
  assert.equal(spareBytesAt(7 * gib), before)
  root.publish(tree)
  assert.equal(spareBytesAt(7 * gib), before)
})

test('unknown free space limits nothing', () => {
  const plan = planSpace({ ...oneVolume, freeBytes: Infinity }, tree)
  assert.deepEqual([plan.hasDeficit, plan.data.isSmall, plan.creditBytes], [false, false, Infinity])
})
