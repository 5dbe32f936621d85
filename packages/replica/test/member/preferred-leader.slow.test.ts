import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { dataDirectory } from '../../../simulator/src/disk/simulated-disk.ts'
import { type MemberMachine, MemberWorld, type MemberWorldOptions } from './member-world.ts'

const stableMs = 3_000
const moveMs = stableMs + 1_500
const minuteMs = 60_000
/** Long ticks without heartbeats make an hour cheap. The first wait is five minutes. */
const slow = { tickTimeMs: 20_000, engine: { silentLeaderLimit: 0 } }

function restart(machine: MemberMachine): void {
  machine.crash()
  machine.world.establish()
  machine.start()
  machine.world.establish()
}

/** Server 1 is the only one in the leader zone, and joins an established leader. */
function start(options: MemberWorldOptions = {}) {
  const unfit = new Uint8Array(1)
  const leaderZoneOf = (id: number) => ({ name: 'a', isOwn: id === 1, unfit })
  const world = new MemberWorld(3 + (options.observerIds?.length ?? 0), {
    leaderZoneOf,
    ...options,
  })
  const [preferred, ...others] = world.machines
  world.establish()
  restart(preferred)
  const leader = world.establish()
  const reports = (code: string) =>
    world.machines
      .flatMap((each) => each.reports)
      .filter((each) => each.code === `LEADER_ZONE_${code}`)
  /** The number of attempts so far. */
  const movesAfter = (durationMs: number): number => {
    world.run(durationMs)
    return reports('TRANSFER').length
  }
  const other = others.find((each) => each !== leader)!
  const reason = () => reports('WAITING').at(-1)?.message ?? ''
  /** The verdict that a drain of the leader would get. */
  const isHarmful = (): boolean => {
    let verdict: boolean | undefined
    leader.member.isHarmfulSuccessor(preferred.serverId, (result) => (verdict = result))
    world.runUntil(() => verdict !== undefined)
    return verdict!
  }
  return { world, preferred, leader, other, unfit, reports, movesAfter, reason, isHarmful }
}

function setSyncMs({ disk }: MemberMachine, syncMs: number): void {
  Object.assign(disk.conditions, { syncLeastUs: 1_000 * syncMs, syncMostUs: 1_000 * syncMs })
}

describe('a voter in the leader zone', () => {
  for (const consensus of consensusNames)
    it(`takes over after 15 stable ticks, and stays, with ${consensus}`, () => {
      const { world, preferred, movesAfter } = start({ consensus })
      assert.deepEqual([stableMs - 200, 1_700, moveMs].map(movesAfter), [0, 1, 1])
      assert.equal(world.establish().serverId, preferred.serverId)
    })

  it('in a crash loop stops getting the leadership, whichever server leads in between', () => {
    const { world, preferred, leader, other, movesAfter } = start()
    assert.equal(movesAfter(moveMs), 1)
    for (const next of [other, leader, other]) {
      restart(preferred)
      world.establish().member.transferLeadership(next.serverId)
      assert.equal(movesAfter(2 * stableMs), 1)
    }
    assert.equal(movesAfter(3 * stableMs), 2)
  })

  it('waits four times as long each time that its slow disk makes it hand over', () => {
    const { world, preferred, movesAfter } = start({ engine: { leaderDiskLagMs: 20 } })
    Object.assign(preferred.disk.conditions, { syncLeastUs: 60_000, syncMostUs: 60_000 })
    for (const [count, waitMs] of [stableMs, 4 * stableMs].entries()) {
      assert.deepEqual([waitMs - 1_000, 3_500].map(movesAfter), [count, count + 1])
      while (preferred.member.state === 'leading') preferred.connectedClient()
      world.establish()
    }
    assert.equal(movesAfter(6 * stableMs), 2)
  })

  it('waits longer after a transfer that has failed', () => {
    const { world, preferred, reports, movesAfter } = start()
    while (reports('TRANSFER').length === 0) world.scheduler.runNext()
    restart(preferred)
    assert.deepEqual([3 * stableMs, 2 * stableMs].map(movesAfter), [1, 2])
  })

  it('has the first wait again once it has led for an hour', () => {
    const { preferred, movesAfter } = start(slow)
    assert.equal(movesAfter(68 * minuteMs), 1)
    restart(preferred)
    assert.equal(movesAfter(8 * minuteMs), 2)
  })

  it('leaves a leader that an administrator chose alone for an hour', () => {
    const { leader, movesAfter } = start(slow)
    leader.member.keepLeadership(leader.member.engineStatus()!.epoch)
    assert.deepEqual([59 * minuteMs, 4 * minuteMs].map(movesAfter), [0, 1])
  })

  it('waits while it drains, and for 15 ticks afterwards', () => {
    const { unfit, reports, movesAfter } = start()
    unfit.fill(1)
    assert.equal(movesAfter(2 * moveMs), 0)
    unfit.fill(0)
    assert.deepEqual([stableMs - 200, 1_700].map(movesAfter), [0, 1])
    assert.equal(reports('WAITING').length, 1)
  })

  it('waits while its quorum port is blocked', () => {
    const { world, preferred, movesAfter } = start()
    world.network.filterQuorumPort(preferred.host, 'refuse')
    assert.equal(movesAfter(2 * moveMs), 0)
    world.network.filterQuorumPort(preferred.host, undefined)
    assert.deepEqual([stableMs - 200, 1_700].map(movesAfter), [0, 1])
  })

  it('waits for a voter that cannot reach it, but not for one that is down', () => {
    const { world, preferred, other, movesAfter } = start()
    world.block(other, preferred)
    assert.equal(movesAfter(3 * moveMs), 0)
    other.crash()
    assert.equal(movesAfter(moveMs), 1)
  })

  it('waits while another voter restarts, but not forever', () => {
    const { other, movesAfter } = start()
    const counts = Array.from({ length: 16 }, () => {
      restart(other)
      return movesAfter(2_000)
    })
    assert.deepEqual([counts[10], counts[15]], [0, 1])
  })

  it('does not take over while its disk is full', () => {
    const { preferred, movesAfter } = start()
    preferred.isDiskless = true
    restart(preferred)
    assert.equal(movesAfter(2 * moveMs), 0)
  })
})

describe('a successor’s disk', () => {
  for (const syncMs of [150, 1_400, 60_000])
    it(`prevents the handover of an idle ensemble while its fsyncs take ${syncMs} ms`, () => {
      const { preferred, movesAfter, reason, isHarmful } = start()
      setSyncMs(preferred, syncMs)
      assert.equal(isHarmful(), true)
      assert.equal(movesAfter(2 * moveMs), 0)
      assert.match(reason(), /slow disk|disk is slower/)
      setSyncMs(preferred, 1)
      assert.equal(movesAfter(syncMs + 2 * moveMs), 1)
    })

  it('must be fast for the whole stable period', () => {
    const { preferred, movesAfter } = start()
    for (let round = 0; round < 5; round++) {
      setSyncMs(preferred, 1)
      movesAfter(stableMs / 2)
      setSyncMs(preferred, 1_400)
      assert.equal(movesAfter(stableMs / 2), 0)
    }
  })

  it('may be a little slower than the leader’s', () => {
    const { preferred, movesAfter, isHarmful } = start()
    setSyncMs(preferred, 40)
    assert.equal(isHarmful(), false)
    assert.equal(movesAfter(moveMs), 1)
  })

  it('may be slow if all disks are', () => {
    const { world, movesAfter } = start()
    for (const machine of world.machines) setSyncMs(machine, 300)
    assert.equal(movesAfter(2 * moveMs), 1)
  })

  it('is not to blame if another member would keep its clients waiting for seconds', () => {
    const { other, movesAfter, reason, isHarmful } = start()
    setSyncMs(other, 1_400)
    assert.equal(movesAfter(3 * moveMs), 0)
    assert.match(reason(), new RegExp(`server ${other.serverId} has a slow disk`))
    assert.equal(isHarmful(), false)
  })

  it('is measured without leaving a file behind', () => {
    const { world, preferred, movesAfter } = start()
    assert.equal(movesAfter(2 * moveMs), 1)
    const names = world.machines.flatMap(({ disk }) => disk.list(`${dataDirectory}/version-2`))
    assert.ok(preferred.member.isServing && names.includes('durableMark'))
    assert.ok(!names.includes('disk-timer.tmp'))
  })
})

describe('a successor’s links', () => {
  for (const consensus of consensusNames)
    it(`must reach each connected observer, with ${consensus}`, () => {
      const { world, preferred, movesAfter, reason, isHarmful } = start({
        consensus,
        observerIds: [4],
      })
      const heal = world.block(world.machines[3], preferred)
      assert.equal(movesAfter(4 * moveMs), 0)
      assert.match(reason(), /server 4 cannot reach its quorum port/)
      assert.equal(isHarmful(), true)
      heal()
      assert.equal(movesAfter(3 * moveMs), 1)
      assert.equal(world.establish().serverId, preferred.serverId)
    })

  it('need not reach an observer that is down', () => {
    const { world, movesAfter } = start({ observerIds: [4] })
    world.machines[3].crash()
    assert.equal(movesAfter(2 * moveMs), 1)
  })

  it('may lead to an observer without quorate.leaderZone', () => {
    const { movesAfter } = start({
      observerIds: [4],
      leaderZoneOf: (id) => (id === 4 ? undefined : { name: 'a', isOwn: id === 1 }),
    })
    assert.equal(movesAfter(moveMs), 1)
  })

  it('must not lose packets, even if most contacts are prompt', () => {
    const { world, preferred, other, movesAfter, reason, isHarmful } = start()
    for (let round = 0; round < 20; round++) {
      const retransmit = world.block(other, preferred)
      world.run(450)
      retransmit()
      assert.equal(movesAfter(1_550), 0)
    }
    assert.match(reason(), new RegExp(`link to server ${other.serverId} loses packets`))
    assert.equal(isHarmful(), true)
    assert.equal(movesAfter(moveMs), 1)
  })

  it('may be long', () => {
    const { world, movesAfter } = start({ tickTimeMs: 2_000 })
    Object.assign(world.network.conditions, { latencyLeastUs: 140_000, latencyMostUs: 150_000 })
    assert.equal(movesAfter(15 * moveMs), 1)
  })
})

describe('a successor’s settings', () => {
  const differences = {
    extendedTypesEnabled: { extendedTypesEnabled: false },
    'jute.maxbuffer': { juteMaxBuffer: 1_024 },
    enforceQuota: { enforceQuota: true },
  }
  for (const [key, options] of Object.entries(differences))
    it(`must not differ from the leader’s in ${key}`, () => {
      const { movesAfter, reason, isHarmful } = start({
        replicaOf: (id) => (id === 1 ? options : {}),
      })
      assert.equal(movesAfter(2 * moveMs), 0)
      assert.ok(reason().endsWith(`it differs from this server in ${key}.`))
      // A rolling change of the setting must not send a drain's successor out of the zone.
      assert.equal(isHarmful(), false)
    })

  it('may differ where they concern only that server', () => {
    const { movesAfter } = start({
      replicaOf: (id) => ({ snapCount: 1_000 * id, maxSessionTimeoutMs: 9_000 * id }),
    })
    assert.equal(movesAfter(moveMs), 1)
  })
})

const inert: Record<string, MemberWorldOptions> = {
  'all voters are in the zone': { leaderZoneOf: () => ({ name: 'a', isOwn: true }) },
  'no voter is in the zone': { leaderZoneOf: () => ({ name: 'a', isOwn: false }) },
  'the voters name different zones': {
    leaderZoneOf: (id) => ({ name: `z${id}`, isOwn: id === 1 }),
  },
  'one voter lacks the setting': {
    leaderZoneOf: (id) => (id === 2 ? undefined : { name: 'a', isOwn: id === 1 }),
  },
  'the preferred voter has no weight': { extraLines: ['group.1=1:2:3', 'weight.1=0'] },
}
for (const [name, options] of Object.entries(inert))
  it(`the leader stays if ${name}`, () => assert.equal(start(options).movesAfter(2 * moveMs), 0))
