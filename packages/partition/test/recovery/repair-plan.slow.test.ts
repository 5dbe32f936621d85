import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { readAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { Tree } from '@quorate/tree/tree'
import { type GroupId, isServed } from '../../src/model/records.ts'
import { TreePlacement } from '../../src/rules/tree-placement.ts'
import { GroupOutline } from '../../src/recovery/group-outline.ts'
import { planRepairs, type SurvivingGroup } from '../../src/recovery/repair-plan.ts'
import { copyOf, sessionKey, stored } from '../../src/rules/control-keys.ts'
import { findNode } from '../../src/rules/unit-pins.ts'
import { MovingUnit, unit } from '../rules/moving-unit.ts'
import { patterns } from '../rules/ruled-group.ts'

const margin = makeZxid(1_000, 0)

function emptyTree(tree: Tree): Tree {
  tree.createSystemNodes()
  return tree
}

/** The lengths of the groups' logs. */
function lengthsOf({ groups }: MovingUnit): number[] {
  return groups.map(({ log }) => log.length)
}

function survivorOf(log: readonly Uint8Array[], hasLostMajority: boolean): SurvivingGroup {
  const outline = new GroupOutline(patterns)
  emptyTree(outline.tree)
  for (const bytes of log) outline.transaction(bytes)
  const lastZxid = log.length === 0 ? 0 : decode(txn, log.at(-1)!).header.zxid
  const nextZxid = Math.floor(lastZxid / margin + 1) * margin + 1
  return { outline, lastZxid, nextZxid, hasLostMajority, members: [3] }
}

/** Recovers the groups from their logs. `logs` holds the logs with the repairs, and `trees` their states. */
function recoverLogs(logByGroup: ReadonlyMap<GroupId, Uint8Array[]>, lost: readonly GroupId[]) {
  const groups = new Map(
    Array.from(logByGroup, ([id, log]) => [id, survivorOf(log, lost.includes(id))]),
  )
  const plan = planRepairs(groups, margin)
  const logs = new Map<GroupId, Uint8Array[]>()
  const trees = new Map<GroupId, Tree>()
  for (const [id, { nextZxid }] of groups) {
    const repairs = plan.transactionsByGroup.get(id)!.map((body, i) => {
      const header = { clientId: 0n as SessionId, cxid: 0, time: 0, type: body.type }
      return encode(txn, { header: { ...header, zxid: nextZxid + i }, body, digest: undefined })
    })
    const tree = emptyTree(new Tree({ extendedTypesEnabled: true }))
    logs.set(id, [...logByGroup.get(id)!, ...repairs])
    for (const bytes of logs.get(id)!) tree.apply(bytes, 0, bytes.length)
    trees.set(id, tree)
  }
  const root = trees.get(0)!
  return { plan, logs, trees, root, placement: new TreePlacement({ tree: () => root }) }
}

/** @param kept the transactions that survive of each group that loses its majority. With −1, the group has no survivor. */
function recover(world: MovingUnit, kept: Readonly<Record<GroupId, number>>) {
  const logs = world.groups.map(({ log }, id) => [id, log.slice(0, kept[id])] as const)
  return recoverLogs(new Map(logs.filter(([id]) => kept[id] !== -1)), Object.keys(kept).map(Number))
}

function has(tree: Tree, path: string): boolean {
  return findNode(tree, path) !== absent
}

/** The unit visits both data groups, with an aborted move in between. It gets one child in each group. */
function travelled(): MovingUnit {
  const world = new MovingUnit()
  world.root.create(`${unit}/0`)
  world.move(1)
  world.groups[1].create(`${unit}/1`)
  const aborted = world.copy(world.begin(2))
  world.root.must('abortMove', aborted)
  const last = { unit, attempt: world.record.move!.attempt }
  world.source.must('thaw', last)
  world.target.must('purge', last)
  world.root.must('finishMove', last)
  world.move(2)
  world.groups[2].create(`${unit}/2`)
  return world
}

describe('the repairs of a recovery', () => {
  it('leave a unit active in one group, wherever the histories end', () => {
    const world = travelled()
    const [rootLength, oneLength, twoLength] = lengthsOf(world)
    const combinationCount = rootLength * (oneLength + 1) * (twoLength + 1)
    for (let at = 0; at < combinationCount; at += 23) {
      const rest = Math.floor(at / rootLength)
      const kept = [
        1 + (at % rootLength),
        rest % (oneLength + 1),
        Math.floor(rest / (oneLength + 1)),
      ]
      const { plan, trees, root, placement, logs } = recover(world, kept)
      const owner = placement.units.get(unit)?.group ?? 0
      const serving = [...trees].filter(([id, tree]) => {
        const state = copyOf(tree, unit)?.state ?? (id === 0 ? 'active' : undefined)
        assert.ok(state !== 'frozen' && state !== 'sealed', kept.join())
        return isServed(state)
      })
      assert.deepEqual(
        serving.map(([id]) => id),
        [owner],
        kept.join(),
      )
      assert.equal(placement.units.get(unit)?.move, undefined)
      assert.deepEqual(
        placement.groups.map(({ id }) => id),
        [1, 2],
      )
      assert.equal(has(root, unit), has(trees.get(owner)!, unit), kept.join())
      const isReported = plan.repairedUnits.some(({ copy }) => copy === 'none')
      const isTooEarly = owner === 0 && copyOf(root, unit) === undefined
      assert.ok(has(trees.get(owner)!, `${unit}/0`) || isReported || isTooEarly, kept.join())
      if (kept[2] === twoLength) assert.ok(has(trees.get(owner)!, `${unit}/2`), kept.join())
      // A command that has written only the data groups is repeated.
      const again = recoverLogs(
        new Map([...logs, [0, world.root.log.slice(0, kept[0])]]),
        [0, 1, 2],
      )
      assert.equal(again.placement.units.get(unit)?.group ?? 0, owner, kept.join())
    }
  })

  it('see no conflict in a move that was interrupted without a loss', () => {
    const world = new MovingUnit()
    const own = world.copy(world.begin(1))
    const ownerNow = () => {
      const { hasConflict, repairedUnits } = recover(world, {}).plan
      return [hasConflict, repairedUnits[0].group, repairedUnits[0].copy]
    }
    world.root.must('commitMove', own)
    assert.deepEqual(ownerNow(), [false, 0, 'served'])
    world.root.must('release', { ...own, to: 1 })
    assert.deepEqual(ownerNow(), [false, 1, 'sealed'])
  })

  it('change no data group that agrees with the root group', () => {
    const world = travelled()
    const { plan, placement } = recover(world, { 2: world.groups[2].log.length - 1 })
    assert.deepEqual([plan.repairedUnits, [...plan.changedGroups]], [[], [0]])
    assert.deepEqual(plan.unitsByGroup.get(2), [unit])
    assert.deepEqual(
      placement.groups.map(({ hosts }) => hosts),
      [[1], [3]],
    )
  })

  it('report a unit that only the lost replicas had, and keep its top node', () => {
    const { plan, root, placement } = recover(travelled(), { 2: -1 })
    assert.deepEqual(plan.repairedUnits, [{ unit, recordedGroup: 2, group: 0, copy: 'none' }])
    assert.deepEqual([has(root, unit), copyOf(root, unit)?.state], [true, 'active'])
    assert.deepEqual(
      placement.groups.map(({ id }) => id),
      [1],
    )
  })

  it('return to the copy that a move has left behind, if its target is lost', () => {
    const world = new MovingUnit()
    world.root.create(`${unit}/0`)
    const own = world.copy(world.begin(1))
    world.root.must('commitMove', own)
    world.root.must('release', { ...own, to: 1 })
    const { plan, root } = recover(world, { 1: 1 })
    assert.deepEqual(plan.repairedUnits, [{ unit, recordedGroup: 1, group: 0, copy: 'released' }])
    assert.ok(has(root, `${unit}/0`))
  })

  it('do not revive a unit that was deleted', () => {
    const world = new MovingUnit()
    world.move(1)
    const kept = world.groups[1].log.length
    world.move(0)
    world.root.write({ kind: 'delete', path: unit })
    world.root.apply().must('forgetUnit', { unit, changedAt: world.record.changedAt })
    const { root, trees } = recover(world, { 1: kept })
    assert.deepEqual([has(root, unit), copyOf(trees.get(1)!, unit)?.state], [false, 'released'])
  })

  it('create the top node and the parents that the root group has lost', () => {
    const world = travelled()
    const kept = world.root.log.findIndex((bytes) => decode(txn, bytes).body.type === OpCode.create)
    const logs = new Map(world.groups.map(({ log }, id) => [id, log]))
    const header = {
      clientId: 0n as SessionId,
      cxid: 0,
      zxid: kept + 1,
      time: 0,
      type: OpCode.setACL,
    }
    const body = { type: OpCode.setACL, path: '/', acl: readAcl, version: 1 } as const
    logs.set(0, [
      ...world.root.log.slice(0, kept),
      encode(txn, { header, body, digest: undefined }),
    ])
    const { plan, root } = recoverLogs(logs, [0])
    assert.deepEqual(plan.createdParents, ['/t'])
    assert.deepEqual(root.acl(findNode(root, '/t')), readAcl)
    assert.ok(has(root, unit))
  })

  it('end the sessions that have used a recovered group, or that the root group has forgotten', () => {
    const world = new MovingUnit()
    const beforeThird = world.root.log.length
    world.root.open(3)
    world.attach(1, 1)
    world.attach(2, 2)
    world.attach(3, 1)
    const beforeClose = world.groups[1].log.length
    const { closingAt } = world.root.must('beginClose', { session: '0x3', generation: 0 })
    world.groups[1].must('cleanUp', { session: '0x3', closingAt })
    world.root.must('finishClose', { session: '0x3' })
    const closing = (kept: Record<GroupId, number>) => {
      const { root, placement } = recover(world, kept)
      const ids = [...placement.closingSessions].map((id) => `0x${id}`).toSorted()
      return ids.map((id) => [id, stored(root, sessionKey(id))!.groups])
    }
    assert.deepEqual(closing({ 1: beforeClose }), [
      ['0x1', [1]],
      ['0x3', [1]],
    ])
    assert.deepEqual(closing({ 1: 0 }), [['0x1', [1]]])
    assert.deepEqual(closing({ 0: beforeThird, 1: beforeClose }), [
      ['0x1', [1]],
      ['0x2', [2]],
      ['0x3', [1]],
    ])
  })

  it('continue above the position that a checkpoint shows of a lost group', () => {
    const world = travelled()
    const position = 5 * margin
    world.root.must('checkpoint', { mapZxid: 1, positions: { 0: 1, 2: position } })
    const { trees, placement } = recover(world, { 2: -1 })
    for (const tree of trees.values()) assert.ok(tree.position >= position + margin)
    assert.deepEqual(placement.checkpoints, [])
  })

  it('delete the checkpoints of a replica that receives them from its leader', () => {
    const world = new MovingUnit()
    const placement = new TreePlacement({ tree: () => world.root.tree })
    world.root.must('checkpoint', { mapZxid: 1, positions: { 0: 1 } })
    assert.equal(placement.checkpoints.length, 1)
    const repairs = recover(world, { 1: 0 }).logs.get(0)!.slice(world.root.log.length)
    for (const bytes of repairs) world.root.tree.apply(bytes, 0, bytes.length)
    assert.deepEqual(placement.checkpoints, [])
  })
})
