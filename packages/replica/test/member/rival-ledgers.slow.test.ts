/** The cases that the simulator's `drill.lost-majority` does not draw, each beside its innocent neighbour. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { rethrow } from '@quorate/log/disk/steps'
import { writeAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { logsOn, stateDirectory } from '../../../simulator/src/disk/file-damage.ts'
import { hasReported, type MemberMachine, MemberWorld, write } from './member-world.ts'

const markPath = `${stateDirectory}/durableMark`

function has({ member }: MemberMachine, path: string): boolean {
  const bytes = utf8Encode(path)
  return member.tree.znodes.find(bytes, 0, bytes.length) >= 0
}

/** A start cuts off the zeros at the end of a log. */
function logsOf({ disk }: MemberMachine): string[] {
  return logsOn(disk).map(({ path }) =>
    `${path} ${disk.contents(path)!.join()}`.replace(/(,0)+$/, ''),
  )
}

/** Starts the server like Apache ZooKeeper or 0.9.0, which say nothing about their ledger. */
function startWithoutLineage(machine: MemberMachine): void {
  machine.start()
  Object.defineProperty(machine.member['terms'].deployment.ledger, 'lineage', { value: undefined })
}

/** An ensemble that has written `/old0` to `/old4`, and is down. */
function stopped(...parameters: ConstructorParameters<typeof MemberWorld>): MemberWorld {
  const world = new MemberWorld(...parameters)
  write(world.establish(), '/old', 5)
  world.run(6_000)
  for (const machine of world.machines) machine.crash()
  return world
}

function startEmpty(machines: MemberMachine[], start = (it: MemberMachine) => it.start()) {
  for (const machine of machines) machine.replaceDisk()
  for (const machine of machines) start(machine)
  return machines[0].world.establish(machines)
}

function assertStaysOut(machine: MemberMachine): void {
  const logs = logsOf(machine)
  machine.start()
  for (let step = 0; step < 1_000; step++) {
    machine.world.run(10)
    assert.equal(machine.member.isServing, false)
  }
  assert.deepEqual(logsOf(machine), logs)
  assert.deepEqual(machine.member.engineStatus()?.conflict?.own.serverIds, [machine.serverId])
  assert.ok(hasReported(machine, 'HISTORY_CONFLICT'))
}

for (const count of [2, 20]) {
  test(`data without a mark stays apart from a history with ${count} writes in the same epoch`, () => {
    const [intact, ...others] = stopped(3).machines
    intact.disk.uninstall(markPath)
    const leader = startEmpty(others)
    write(leader, '/new', count)
    assertStaysOut(intact)
    const { other } = intact.member.engineStatus()!.conflict!
    assert.deepEqual([other.serverIds, other.lastZxid], [[2, 3], leader.member.lastZxid])
    assert.ok(leader.member.isServing && has(leader, '/new0') && !has(leader, '/old0'))
  })
}

test('data without a mark replaces an ensemble that has no transaction', () => {
  const world = stopped(3)
  const [intact, ...others] = world.machines
  intact.disk.uninstall(markPath)
  startEmpty(others)
  intact.start()
  world.establish()
  assert.ok(world.machines.every((it) => has(it, '/old4')))
})

test('data without a mark follows its own ensemble, however many epochs it has missed', () => {
  const world = stopped(3)
  const [late, ...others] = world.machines
  late.disk.uninstall(markPath)
  for (let epoch = 0; epoch < 15; epoch++) {
    for (const machine of others) machine.start()
    write(world.establish(), `/later${epoch}-`, 1)
    world.run(300)
    for (const machine of others) machine.crash({ losesPower: false })
  }
  for (const machine of world.machines) machine.start()
  world.establish()
  assert.ok(has(late, '/later14-0'))
  assert.ok(!world.machines.some((it) => hasReported(it, 'HISTORY_CONFLICT')))
})

for (const forceSnapshotSync of [false, true])
  test(`a leader without a lineage cannot take commits away by ${forceSnapshotSync ? 'SNAP' : 'TRUNC'}`, () => {
    const [intact, ...others] = stopped(3, { engine: { forceSnapshotSync } }).machines
    const leader = startEmpty(others, startWithoutLineage)
    write(leader, '/new', 1)
    assertStaysOut(intact)
    const attempts = intact.reports.filter(({ message }) => message.includes('refused server'))
    assert.ok(attempts.length <= 20, `${attempts.length} attempts in 50 ticks`)
  })

test('a leader does not step down for a voter without a lineage that has a later epoch', () => {
  const world = stopped(3)
  const [intact, ...others] = world.machines
  for (const machine of world.machines) machine.start()
  write(world.establish(), '/later', 1)
  world.run(300)
  for (const machine of world.machines) machine.crash({ losesPower: false })
  const leader = startEmpty(others)
  write(leader, '/new', 2)
  const { epoch } = leader.member.engineStatus()!
  startWithoutLineage(intact)
  world.run(5_000)
  assert.deepEqual([leader.member.engineStatus()?.epoch, intact.member.isServing], [epoch, false])
  assert.ok(has(leader, '/new1') && !has(leader, '/later0'))
})

test('a damaged server is not repaired from another history', () => {
  const [damaged, ...others] = stopped(3).machines
  damaged.disk.uninstall(`${stateDirectory}/snapshot.0`)
  write(startEmpty(others), '/new', 20)
  assertStaysOut(damaged)
  assert.notEqual(damaged.member.damage, undefined)
})

for (const consensus of consensusNames) {
  test(`${consensus}: an observer keeps the only copy`, () => {
    const [observer, ...voters] = stopped(4, { consensus, observerIds: [1] }).machines
    write(startEmpty(voters), '/new', 20)
    assertStaysOut(observer)
  })

  for (const isAccepted of [false, true])
    test(`${consensus}: a server ${isAccepted ? 'gives up' : 'keeps'} commits whose loss an operator has ${isAccepted ? '' : 'not '}accepted`, () => {
      const world = stopped(3, { consensus })
      const [intact, ...others] = world.machines
      const copies = others.map(({ disk }) =>
        disk.paths.map((it) => [it, disk.contents(it)!.slice()] as const),
      )
      for (const machine of world.machines) machine.start()
      write(world.establish(), '/lost', 3)
      world.run(6_000)
      const epoch = intact.member.engineStatus()!.epoch + 1
      for (const machine of world.machines) machine.crash()
      for (const [at, machine] of others.entries()) {
        machine.replaceDisk()
        for (const [path, bytes] of copies[at]) machine.disk.install(path, bytes)
        if (isAccepted) writeAcceptedLoss(machine.disk, stateDirectory, epoch, rethrow)
      }
      world.run(100)
      // The tools continue above every epoch that was used.
      for (let round = 0; round < 3; round++) {
        for (const machine of others) machine.crash({ losesPower: false })
        for (const machine of others) machine.start()
        world.establish(others)
      }
      write(world.establish(others), '/new', 1)
      if (!isAccepted) return assertStaysOut(intact)
      intact.start()
      world.establish()
      assert.ok(has(intact, '/new0') && !has(intact, '/lost0'))
    })
}

const weights = ['group.1=1:2:3', 'weight.1=10', 'weight.2=1', 'weight.3=1']

test('an emptied server that is a quorum by itself takes the data of the others', () => {
  const world = stopped(3, { extraLines: weights })
  const [heavy, ...others] = world.machines
  startEmpty([heavy])
  for (const machine of others) machine.start()
  world.establish()
  assert.ok(world.machines.every((it) => has(it, '/old4')))
})

test('an emptied server that is a quorum by itself and has taken a write replaces nothing', () => {
  const [heavy, ...others] = stopped(3, { extraLines: weights }).machines
  write(startEmpty([heavy]), '/new', 1)
  for (const machine of others) assertStaysOut(machine)
})

test('a follower learns from its leader that another follower has had data', () => {
  const world = new MemberWorld(3)
  const [lagging, emptied, leader] = world.machines
  const heals = [world.block(lagging, emptied), world.block(emptied, lagging)]
  assert.equal(world.establish(), leader)
  world.run(100)
  lagging.crash()
  write(leader, '/acknowledged', 1)
  for (const machine of [leader, emptied]) machine.crash()
  for (const heal of heals) heal()
  emptied.replaceDisk()
  for (const machine of [lagging, emptied]) machine.start()
  world.run(5_000)
  assert.ok(!lagging.member.isServing && hasReported(lagging, 'VOTER_EMPTIED'))
  leader.start()
  world.establish()
  assert.ok(world.machines.every((it) => has(it, '/acknowledged0')))
})

test('a voter that has never had data completes a quorum', () => {
  const world = new MemberWorld(3)
  const [first, late, leader] = world.machines
  late.crash()
  write(world.establish(), '/old', 1)
  leader.crash()
  late.start()
  assert.equal(world.establish(), first)
})
