import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { test } from 'node:test'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import {
  enrol,
  type Enrolled,
  type EnrolmentOptions,
  type IdentityStore,
} from '../../src/join/enrolment.ts'
import type { ServerIdentity } from '../../src/join/identity.ts'
import type { ClusterReply, MemberReply } from '../../src/join/messages.ts'
import { emptyRegistry } from '../../src/registry/registry-state.ts'
import { isRemoved } from '../../src/join/membership-check.ts'
import { JoinNetwork } from './join-network.ts'

const founderLine = 'server.1=a:2888:3888:participant;2181'
const membership = `${founderLine}\nserver.2=b:2888:3888:observer;2181\nversion=5`
const member: MemberReply = {
  type: 'member',
  serverId: 1,
  clusterId: 'c1',
  isServing: true,
  membership,
  isRemoved: false,
}

class MemoryStore implements IdentityStore {
  identity: ServerIdentity | undefined
  membership: Membership | undefined
  hasData = false
  /** The number of changes that succeed before one crashes. */
  changesLeft = Infinity

  readIdentity(): ServerIdentity | undefined {
    return this.identity
  }

  lacksData(): boolean {
    return false
  }

  readMembership(): Membership {
    return this.membership!
  }

  writeIdentity(identity: ServerIdentity): void {
    this.#change()
    this.identity = identity
  }

  writeMembership(_serverId: number, written: Membership): void {
    this.#change()
    this.membership = written
  }

  setDataAside(): void {
    this.#change()
    this.hasData = false
  }

  #change(): void {
    if (this.changesLeft-- === 0) throw new Error('crash')
  }
}

const addressesOf = (hosts: string) => hosts.split('').map((host) => ({ host, port: 2181 }))

/** Starts the server at `host`. It gives up with JOIN_UNREACHABLE after some rounds of waiting. */
function start(
  network: JoinNetwork,
  host: string,
  options: Partial<EnrolmentOptions> & {
    readonly hosts: string
    readonly isRestored?: boolean
    readonly formerHosts?: string
  },
  store = new MemoryStore(),
): Promise<Enrolled> {
  const caller = network.caller()
  const pause = caller.pause.bind(caller)
  let rounds = 0
  caller.pause = async (delayMs) => (++rounds < 15 ? await pause(delayMs) : caller.close())
  const seeds = addressesOf(options.hosts)
  const line = `${host}:2888:3888:observer;2181`
  return enrol(
    {
      seeds,
      line,
      mayBootstrap: false,
      mayRejoin: false,
      engine: 'zab',
      defaultPort: 2181,
      ...options,
    },
    {
      caller,
      store,
      restoredData:
        options.isRestored === true ? { adopt: () => void (store.hasData = true) } : undefined,
      formerMembers: { path: 'FILE', read: () => addressesOf(options.formerHosts ?? '') },
      newUuid: () => randomUUID(),
      startWaiting: (reply) => void network.answerByHost.set(host, reply),
      storePeerProof: () => {},
      log: () => {},
    },
  )
}

/** A member at `a` that admits every applicant as server 2, and records the UUIDs. */
function clusterOf(probe: Partial<MemberReply> = {}) {
  const network = new JoinNetwork()
  const uuids = new Set<string>()
  network.answerByHost.set('a', (request): ClusterReply => {
    if (request.type !== 'join') return { ...member, ...probe }
    uuids.add(request.uuid)
    return { type: 'joined', serverId: 2, clusterId: 'c1', membership }
  })
  return { network, uuids }
}

function storeOfMember(): MemoryStore {
  const store = new MemoryStore()
  store.identity = { state: 'member', uuid: 'old', clusterId: 'c1', serverId: 2, joinedVersion: 5 }
  store.membership = parseMembership(membership)
  store.hasData = true
  return store
}

function viewOf(version: number, isServing: boolean) {
  return {
    membership: parseMembership(`${founderLine}\nversion=${version}`),
    registry: emptyRegistry('c1'),
    isServing,
  }
}

const waits = { code: 'JOIN_UNREACHABLE' }

test('of the servers that may bootstrap, only the first with restored data does', async () => {
  const network = new JoinNetwork()
  const stores = [new MemoryStore(), new MemoryStore(), new MemoryStore()]
  const results = await Promise.allSettled(
    ['a', 'b', 'c'].map((host, at) =>
      start(network, host, { hosts: 'abc', mayBootstrap: true, isRestored: at > 0 }, stores[at]),
    ),
  )
  assert.deepEqual(
    results.map(({ status }) => status),
    ['rejected', 'fulfilled', 'rejected'],
  )
  assert.deepEqual(
    stores.map(({ hasData }) => hasData),
    [false, true, false],
  )
})

test('a server with restored data waits for silent servers, and never joins', async () => {
  const restored = { hosts: 'a', mayBootstrap: true, isRestored: true }
  await assert.rejects(start(new JoinNetwork(), 'b', restored), waits)
  const code = 'JOIN_FOREIGN_DATA'
  for (const isServing of [true, false])
    await assert.rejects(start(clusterOf({ isServing }).network, 'b', restored), {
      code,
      message: /a:2181 is a member/,
    })
  const joining = { ...restored, mayBootstrap: false }
  await assert.rejects(start(new JoinNetwork(), 'b', joining), { code, message: /--bootstrap/ })
})

test('a crash before any write of a join leads to one member', async () => {
  for (const changesLeft of [0, 1, 2]) {
    const { network, uuids } = clusterOf()
    const store = Object.assign(new MemoryStore(), { changesLeft })
    await assert.rejects(start(network, 'b', { hosts: 'a' }, store), /crash/)
    const { identity } = await start(network, 'b', { hosts: 'a' }, store)
    assert.deepEqual([...uuids], [identity.uuid])
    assert.equal(store.membership?.text, parseMembership(membership).text)
  }
})

test('a crash before any write of a rejoin leads to one new member without the old data', async () => {
  for (const changesLeft of [0, 1, 2, 3, 4]) {
    const { network, uuids } = clusterOf({ isRemoved: true })
    const store = Object.assign(storeOfMember(), { changesLeft })
    const options = { hosts: 'a', mayRejoin: true }
    await assert.rejects(start(network, 'b', options, store), /crash/)
    const { identity } = await start(network, 'b', options, store)
    assert.deepEqual([[...uuids], store.hasData], [[identity.uuid], false])
    assert.notEqual(identity.uuid, 'old')
  }
})

test('a joiner whose reservation was retired tries again with a new UUID', async () => {
  const { network } = clusterOf()
  const admit = network.answerByHost.get('a')!
  network.answerByHost.set('a', (request) =>
    request.type === 'join' && request.uuid === 'old'
      ? { type: 'refused', code: 'JOIN_RETIRED', reason: 'retired' }
      : admit(request),
  )
  const store = new MemoryStore()
  store.identity = { state: 'joining', uuid: 'old' }
  assert.notEqual((await start(network, 'b', { hosts: 'a' }, store)).identity.uuid, 'old')
})

test('of servers that may all bootstrap, only the one with the lowest address does', async () => {
  const network = new JoinNetwork()
  const results = await Promise.allSettled(
    ['c', 'a', 'b'].map((host) => start(network, host, { hosts: 'abc', mayBootstrap: true })),
  )
  assert.deepEqual(
    results.map(({ status }) => status),
    ['rejected', 'fulfilled', 'rejected'],
  )
})

test('a server does not bootstrap while another one could hold the data', async () => {
  const waiting = { type: 'waiting', uuid: 'u', line: 'z', mayBootstrap: false } as const
  const others: readonly (ClusterReply | undefined)[] = [
    undefined,
    { ...member, isServing: false },
    { ...waiting, knowsCluster: true },
  ]
  for (const other of others) {
    const network = new JoinNetwork()
    network.answerByHost.set('b', () => ({ ...waiting, knowsCluster: false }))
    if (other !== undefined) network.answerByHost.set('c', () => other)
    await assert.rejects(start(network, 'a', { hosts: 'abc', mayBootstrap: true }), waits)
  }
})

/** Sends the notice of the member at `a` to the server at `b`, as soon as that listens. */
async function notify(network: JoinNetwork, line = 'b:2888:3888:observer;2181'): Promise<void> {
  await new Promise(setImmediate)
  const notice = { clusterId: 'c1', line, isServing: true, addresses: addressesOf('a') }
  await network.caller().call(addressesOf('b')[0], { type: 'probe', notice })
}

for (const hosts of ['', 'b', 'bz']) {
  test(`a founder whose join addresses "${hosts}" name no member joins the ensemble that notifies it`, async () => {
    const { network } = clusterOf()
    const empty = { uuid: 'u', line: 'z', mayBootstrap: false, knowsCluster: false }
    network.answerByHost.set('z', () => ({ type: 'waiting', ...empty }))
    const enrolment = start(network, 'b', { hosts, mayBootstrap: true })
    await notify(network)
    assert.equal((await enrolment).identity.clusterId, 'c1')
  })
}

test('a founder ignores a notice for an earlier holder of its client port', async () => {
  const { network } = clusterOf()
  const enrolment = start(network, 'b', { hosts: '', mayBootstrap: true })
  await notify(network, 'other:2888:3888:observer;2181')
  assert.equal((await enrolment).identity.serverId, 1)
})

test('a notice does not divert a server from its join addresses', async () => {
  const { network } = clusterOf()
  const enrolment = assert.rejects(start(network, 'b', { hosts: 'z', mayBootstrap: true }), waits)
  await notify(network)
  await enrolment
})

test('an emptied founder waits for its former members, and joins them when they answer', async () => {
  const options = { hosts: '', mayBootstrap: true, formerHosts: 'ac' }
  await assert.rejects(start(new JoinNetwork(), 'b', options), waits)
  await assert.rejects(start(clusterOf({ isServing: false }).network, 'b', options), waits)
  assert.equal((await start(clusterOf().network, 'b', options)).identity.clusterId, 'c1')
})

test('a founder creates an ensemble if its former members are empty too, or from a restore', async () => {
  const network = new JoinNetwork()
  const options = { hosts: '', mayBootstrap: true, formerHosts: 'c' }
  const restored = await start(new JoinNetwork(), 'b', { ...options, isRestored: true })
  const empty = { uuid: 'u', line: 'c', mayBootstrap: false, knowsCluster: false }
  network.answerByHost.set('c', () => ({ type: 'waiting', ...empty }))
  const fresh = await start(network, 'b', options)
  assert.deepEqual([restored.identity.serverId, fresh.identity.serverId], [1, 1])
})

test('a former member never bootstraps', async () => {
  const store = new MemoryStore()
  store.identity = { state: 'retired', uuid: 'old', clusterId: 'c1', serverId: 2, joinedVersion: 5 }
  const options = { hosts: 'b', mayBootstrap: true, mayRejoin: true }
  await assert.rejects(start(new JoinNetwork(), 'b', options, store), waits)
})

test('a member starts when no other server answers', async () => {
  const { identity } = await start(new JoinNetwork(), 'b', { hosts: 'ab' }, storeOfMember())
  assert.equal(identity.uuid, 'old')
})

test("another cluster's data is refused and kept, even with rejoin", async () => {
  const { network } = clusterOf({ clusterId: 'c2', isRemoved: true })
  const store = storeOfMember()
  await assert.rejects(start(network, 'b', { hosts: 'a', mayRejoin: true }, store), {
    code: 'JOIN_CLUSTER_MISMATCH',
  })
  assert.deepEqual([store.identity?.state, store.hasData], ['member', true])
})

test('a configuration from before a member joined does not show its removal', () => {
  const claim = { serverId: 2, uuid: 'u', version: 5 }
  assert.deepEqual(
    [viewOf(4, true), viewOf(6, false), viewOf(6, true)].map((each) => isRemoved(each, claim)),
    [false, false, true],
  )
})

test("an ID that has another UUID shows a removal, except in another cluster's registry", () => {
  const members = [{ id: 2, uuid: 'other', state: 'active' }] as const
  const view = {
    membership: parseMembership(membership),
    registry: { ...emptyRegistry('c1'), members },
    isServing: true,
  }
  const claim = { serverId: 2, uuid: 'u', version: 5 }
  assert.deepEqual(
    ['c1', 'c2'].map((clusterId) => isRemoved({ ...view, clusterId }, claim)),
    [true, false],
  )
})

test('a removal that no member of the ensemble confirms sets no data aside', async () => {
  for (const probe of [{}, { clusterId: 'c2', isRemoved: true }]) {
    const store = storeOfMember()
    store.membership = parseMembership('server.7=x:2888:3888\nversion=99')
    await assert.rejects(
      start(clusterOf(probe).network, 'b', { hosts: 'abc', mayRejoin: true }, store),
      waits,
    )
    assert.ok(store.hasData)
  }
})

test('a member starts although one of three join addresses has passed to another ensemble', async () => {
  const { network } = clusterOf({ clusterId: 'c2', isRemoved: true })
  const { identity } = await start(network, 'b', { hosts: 'abc' }, storeOfMember())
  assert.equal(identity.uuid, 'old')
})
