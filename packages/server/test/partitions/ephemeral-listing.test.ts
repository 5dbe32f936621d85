import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { UnitRecord } from '@quorate/partition/model/records'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import type { Groups } from '@quorate/partition/ports/groups'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { listEphemerals, type ListingLimits } from '../../src/partitions/ephemeral-listing.ts'

const session = 1n as SessionId

/** One session with nodes in two data groups. The root group has a staged copy of `/t/b`. */
class World {
  readonly units = new Map<string, UnitRecord>([
    ['/t/a', { group: 1, changedAt: 1 }],
    ['/t/b', { group: 2, changedAt: 2 }],
  ])
  readonly paths: string[][] = [['/own', '/t/root/e', '/t/b/staged'], ['/t/a/e'], ['/t/b/e']]
  readonly incoming: string[][] = [[], [], []]
  /** Is called before each answer of a data group, which it suppresses by returning false. */
  asked: (group: number, name: string) => boolean = () => true

  async list(limits?: Partial<ListingLimits>) {
    const call = (group: number, name: string, _args: object, done: (outcome: object) => void) => {
      if (!this.asked(group, name)) return
      const copies = this.incoming[group].map((unit) => ({ unit }))
      setImmediate(done, { ok: true, value: { paths: [...this.paths[group]], copies } })
    }
    const sources = {
      placement: {
        units: this.units,
        groups: [1, 2].map((id) => ({ id, founders: [], hosts: [1] })),
        session: () => ({ generation: 0, groups: [1, 2] }),
      },
      patterns: new UnitPatterns(['/t/*']),
      groups: { call, barrier: (_group, done) => void setImmediate(done, true) } as Groups,
      enter: (event: () => void) => event(),
      root: () => ({
        sessionIdsByExpiryMs: undefined,
        localSessionIdsByExpiryMs: undefined,
        timeoutMsBySessionId: new Map([[session, 1_000]]),
        ephemeralPathsBySessionId: new Map([[session, this.paths[0]]]),
      }),
    }
    const listing = await listEphemerals(sources, { timeoutMs: 30_000, lengthMax: 999, ...limits })
    return [listing.pathsBySessionId.get(session)!.toSorted(), listing.omissions]
  }
}

const all = ['/own', '/t/a/e', '/t/b/e', '/t/root/e']

it('lists the nodes of all groups, without a copy that is not served', async () => {
  assert.deepEqual(await new World().list(), [all, []])
})

it('names a group that does not answer in time, and lists the others', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const world = new World()
  world.asked = (group, name) => {
    if (name === 'ephemeralsOf') setImmediate(() => setImmediate(() => t.mock.timers.tick(30_000)))
    return group === 1
  }
  assert.deepEqual(await world.list(), [all.toSpliced(2, 1), ['group 2 did not answer']])
})

it('finds the nodes of a unit that moves to a group that has already answered', async () => {
  const world = new World()
  world.asked = (group, name) => {
    if (group === 2 && name === 'ephemeralsOf' && world.units.get('/t/b')!.group === 2) {
      world.units.set('/t/b', { group: 1, changedAt: 3 })
      world.paths[1].push(world.paths[2].pop()!)
    }
    return true
  }
  assert.deepEqual(await world.list(), [all, []])
})

it('waits for a unit that its new group does not serve yet', async () => {
  const world = new World()
  const arriving = world.paths[2].splice(0)
  let roundCount = 0
  world.asked = (group, name) => {
    if (group === 2 && name === 'incomingCopies') {
      world.incoming[2] = ++roundCount === 1 ? ['/t/b'] : []
      if (roundCount === 2) world.paths[2] = arriving
    }
    return true
  }
  assert.deepEqual(await world.list(), [all, []])
})

it('ends at its deadline if a move does not, and says so', async () => {
  const world = new World()
  world.incoming[2] = ['/t/b']
  const [, omissions] = await world.list({ timeoutMs: 20 })
  assert.notEqual(omissions.length, 0)
})

it('ends at its size limit', async () => {
  assert.deepEqual((await new World().list({ lengthMax: 14 }))[0], all.toSpliced(2, 1))
})
