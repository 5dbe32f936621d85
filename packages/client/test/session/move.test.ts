import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { saslToken, setWatches2Request } from '@quorate/protocol/client/client-records'
import { Capability, moveNotice } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { encode } from '@quorate/protocol/jute/codec'
import * as fc from 'fast-check'
import { useInvariants } from '../../../../harness/invariants.ts'
import { ZooKeeper, type ZooKeeperOptions } from '../../src/index.ts'
import {
  eventFrame,
  type FakeLink,
  FakeWorld,
  type GrantedSession,
  typesOf,
} from '../support/fake-world.ts'
import { dataBody, statBody } from '../support/records.ts'

useInvariants()

const timeout = 30_000
const quorate: GrantedSession = {
  capabilities: Capability.moves,
  outcomes: { writesMax: 256, zxid: 10 },
}
/** A partitioned ensemble offers no outcome queries, and its events carry no zxid. */
const partitioned: GrantedSession = { capabilities: Capability.moves }

/** A client that is connected to `old`, and what it has reported since. */
class Scene {
  readonly world = new FakeWorld()
  readonly states: string[] = []
  readonly changes: string[] = []
  readonly zk: ZooKeeper
  readonly old: FakeLink

  private constructor(servers: string, options: ZooKeeperOptions<'utf8'>) {
    this.zk = new ZooKeeper(servers, { timeout, ...options }, this.world)
    this.zk.connect()
    this.old = this.world.lastLink
  }

  static async start({ servers = 'a,b,c', session = quorate, options = {} } = {}): Promise<Scene> {
    const scene = new Scene(servers, options)
    await scene.world.accept(session)
    scene.zk.on('state', ({ state }) => scene.states.push(state))
    return scene
  }

  /** Records the paths of the changes below `/w`, and the gaps. */
  async stream(): Promise<void> {
    const stream = this.zk.watch('/w', { recursive: true })
    void (async () => {
      for await (const { type, path } of stream) this.changes.push(type === 'gap' ? type : path)
    })()
    await this.world.replyToNext({ zxid: 10, body: new Uint8Array(4) })
  }

  async notice(isFinal = true, link = this.old): Promise<void> {
    link.reply(Xid.move, { zxid: -1, body: encode(moveNotice, { isFinal }) })
    await this.world.settle()
  }

  /** Lets every dial fail until the move ends. @returns how long that took */
  async refuseAll(): Promise<number> {
    const { world } = this
    const startMs = world.clock.nowMs()
    while (this.states.length === 0 && world.clock.nowMs() - startMs < timeout) {
      if (world.lastLink.isClosed) await world.advance(5)
      else world.lastLink.break(new Error('refused'))
      await world.settle()
    }
    return world.clock.nowMs() - startMs
  }
}

function change(link: FakeLink, zxid: number): void {
  link.event(EventType.nodeDataChanged, `/w/${zxid}`, zxid)
}

describe('a client that is asked to move', () => {
  it('offers the capability', () => {
    const world = new FakeWorld()
    new ZooKeeper('a', {}, world).connect()
    assert.notEqual(world.lastLink.open().capabilities! & Capability.moves, 0)
  })

  it('finishes its calls, and sends the later ones to another server, without a state change', async () => {
    const scene = await Scene.start()
    const { world, zk, old } = scene
    const first = zk.set('/a', '1')
    const [set] = await world.sentRequests()
    await scene.notice()
    const later = [zk.set('/a', '2'), zk.get('/a')]
    assert.deepEqual(await world.sentRequests(), [])
    assert.equal(world.links.length, 1)

    await world.reply(set.xid, { zxid: 11, body: statBody })
    await first
    assert.notEqual(world.lastLink.server.host, old.server.host)
    assert.equal(old.isClosed, false)
    const { sessionId, lastZxidSeen } = world.lastLink.accept(quorate)
    assert.deepEqual([sessionId, lastZxidSeen, old.isClosed], [zk.sessionId, 11, true])
    const requests = await world.sentRequests()
    assert.deepEqual(typesOf(requests), [OpCode.setData, OpCode.getData])
    await world.reply(requests[0].xid, { body: statBody })
    await world.reply(requests[1].xid, { body: dataBody('2') })
    await Promise.all(later)
    assert.deepEqual(scene.states, [])
  })

  it('presents each credential once before any call, also one that is added meanwhile', async () => {
    const scene = await Scene.start()
    const { world, zk } = scene
    const early = zk.addAuth('digest', 'a:a')
    await world.replyToNext({})
    await early
    await scene.notice()
    void zk.get('/a')
    await world.accept(quorate)
    const late = zk.addAuth('digest', 'b:b')
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.auth])
    await world.reply(Xid.auth)
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.auth])
    await world.reply(Xid.auth)
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.getData])
    await late
  })

  it('keeps a credential that one server rejects, and tries the next server', async () => {
    const scene = await Scene.start()
    const { world, zk } = scene
    void zk.addAuth('digest', 'a:a')
    await world.replyToNext({})
    await scene.notice()
    await world.accept(quorate)
    const rejecting = world.lastLink
    await world.reply(Xid.auth, { err: ErrorCode.AuthFailed })
    assert.ok(rejecting.isClosed)
    await world.accept(quorate)
    assert.deepEqual(typesOf(world.lastLink.requests()), [OpCode.auth])
    await world.reply(Xid.auth)
    assert.deepEqual([scene.old.isClosed, scene.states], [true, []])
  })

  it('completes a SASL exchange that ends after the last reply', async () => {
    const exchange = {
      isAsync: true,
      start: async () => new Uint8Array(1),
      answer: async () => undefined,
    } as const
    const scene = await Scene.start({ options: { sasl: () => exchange } })
    const { world } = scene
    const token = { body: encode(saslToken, { token: new Uint8Array(1) }) }
    await world.replyToNext(token)
    await world.settle()
    await scene.notice()
    await world.accept(quorate)
    assert.equal(scene.old.isClosed, false)
    await world.replyToNext(token)
    await world.settle()
    assert.deepEqual([scene.old.isClosed, scene.states], [true, ['connected']])
  })

  it('moves on if the new server asks it to before the move has ended', async () => {
    const scene = await Scene.start()
    const { world } = scene
    await scene.stream()
    await scene.notice()
    await world.accept(quorate)
    const second = world.lastLink
    await scene.notice(true, second)
    second.reply(Xid.setWatches, { zxid: 10 })
    scene.old.reply(Xid.ping, { zxid: 10 })
    assert.deepEqual([scene.old.isClosed, second.isClosed, world.links.length], [true, false, 3])
  })

  it('renews its leases on both connections, and never shortens them', async () => {
    const scene = await Scene.start()
    const { world, zk, old } = scene
    await scene.stream()
    await world.advance(9_000)
    await scene.notice()
    const pingedAtMs = world.clock.nowMs()
    await world.advance(1_000)
    world.lastLink.break()
    await world.accept(quorate)
    assert.equal(zk.confirmedAtMs, pingedAtMs + 1_000)
    old.reply(Xid.ping, { zxid: 10 })
    assert.equal(zk.confirmedAtMs, pingedAtMs + 1_000)
  })

  it('ends its session on the new server if it is closed meanwhile', async () => {
    const scene = await Scene.start()
    const { world } = scene
    await scene.notice()
    const closed = scene.zk.close()
    await world.settle()
    assert.deepEqual(typesOf(scene.old.requests()), [OpCode.ping])
    await world.accept(quorate)
    const [last] = world.lastLink.requests()
    assert.equal(last.type, OpCode.closeSession)
    await world.reply(last.xid)
    await closed
    assert.equal(world.alarmCount, 0)
  })

  it('closes both connections at the deadline of `close`', async () => {
    const scene = await Scene.start()
    await scene.notice()
    const closed = scene.zk.close({ deadlineMs: 10 })
    await scene.world.settle()
    await scene.world.advance(10)
    await closed
    assert.ok(scene.world.links.every(({ isClosed }) => isClosed))
    assert.equal(scene.world.alarmCount, 0)
  })
})

describe('the watches of a client that moves', () => {
  it('deliver each event once and in order, however far either server lags', async () => {
    const steps = fc.array(fc.constantFrom('old', 'new', 'restore', 'ping'), { maxLength: 30 })
    const property = fc.asyncProperty(steps, async (random) => {
      const scene = await Scene.start()
      const { world, old } = scene
      await scene.stream()
      await scene.notice()
      await world.accept(quorate)
      const next = world.lastLink
      const at = { old: 10, new: 10 }
      let isRestored = false
      const rest = Array.from({ length: 31 }, () => ['old', 'new', 'ping'] as const).flat()
      for (const step of [...random, 'restore', ...rest]) {
        if (step === 'old' && !old.isClosed) change(old, ++at.old)
        else if (step === 'new' && ++at.new && isRestored) change(next, at.new)
        else if (step === 'restore' && !isRestored) {
          isRestored = true
          next.reply(Xid.setWatches, { zxid: at.new })
        } else if (step === 'ping' && !old.isClosed) {
          await world.advance(5)
          for (const { xid } of old.requests()) old.reply(xid, { zxid: at.old })
        }
        assert.ok(scene.zk.lastZxid <= at.new)
      }
      await world.settle()
      const all = Array.from({ length: at.new - 10 }, (_, i) => `/w/${11 + i}`)
      assert.deepEqual([scene.changes, scene.states, old.isClosed], [all, [], true])
    })
    await fc.assert(property, { numRuns: 60 })
  })

  it('report a change once if both servers report it', async () => {
    const scene = await Scene.start()
    const { world, zk, old } = scene
    await scene.stream()
    void zk.get('/w/11', { watch: ({ zxid }) => scene.changes.push(`once ${zxid}`) })
    await world.replyToNext({ zxid: 10, body: dataBody('') })
    await scene.notice()
    change(old, 11)
    await world.accept(quorate)
    const { relativeZxid, dataWatches } = world.lastLink.requests()[0].body(setWatches2Request)
    assert.deepEqual([relativeZxid, dataWatches], [10, ['/w/11']])
    world.lastLink.event(EventType.nodeDataChanged, '/w/11')
    await world.reply(Xid.setWatches, { zxid: 11 })
    old.reply(Xid.ping, { zxid: 11 })
    await world.settle()
    assert.deepEqual(scene.changes.toSorted(), ['/w/11', 'once 11'])
    assert.equal(zk.completeZxid, 11)
  })

  const gaps: Record<string, [GrantedSession, (scene: Scene) => unknown]> = {
    'the old server closes before the cut': [quorate, ({ old }) => old.break()],
    'the old server never reaches the cut': [quorate, ({ world }) => world.advance(timeout / 3)],
    'the new server does not order its events': [partitioned, () => {}],
    'the session timeout changes': [{ ...quorate, timeOut: 20_000 }, () => {}],
  }
  for (const [when, [session, then]] of Object.entries(gaps))
    it(`yield a gap, and no state change, if ${when}`, async () => {
      const scene = await Scene.start()
      const { world } = scene
      await scene.stream()
      await scene.notice()
      await world.accept(session)
      await world.reply(Xid.setWatches, { zxid: 12 })
      await then(scene)
      await world.settle()
      change(world.lastLink, 13)
      await world.settle()
      assert.deepEqual([scene.changes, scene.states], [['gap', '/w/13'], []])
    })

  it('report a reconnection to a persistent listener, which cannot be told of a gap', async () => {
    const scene = await Scene.start({ session: partitioned })
    const { world } = scene
    void scene.zk.addWatch('/w', {})
    await world.replyToNext({ body: new Uint8Array(4) })
    await scene.notice(false)
    assert.equal(world.lastLink, scene.old, 'an optional move is declined')
    await scene.notice()
    await world.accept(partitioned)
    await world.reply(Xid.setWatches, { zxid: 12 })
    assert.deepEqual(scene.states, ['disconnected', 'connected'])
  })

  it('fire once in a partitioned ensemble, where the old server closes at once', async () => {
    const scene = await Scene.start({ session: partitioned })
    const { world, old } = scene
    void scene.zk.get('/a', { watch: ({ path }) => scene.changes.push(path) })
    await world.replyToNext({ body: dataBody('') })
    await scene.notice()
    old.event(EventType.nodeDataChanged, '/a')
    old.break()
    await world.accept(partitioned)
    world.lastLink.event(EventType.nodeDataChanged, '/a')
    await world.reply(Xid.setWatches, { zxid: 12 })
    assert.deepEqual([scene.changes, scene.states], [['/a'], []])
  })
})

describe('a client that finds no other server', () => {
  it('stays if it may, with the events and calls that waited', async () => {
    const scene = await Scene.start()
    const { world, old } = scene
    await scene.stream()
    await scene.notice(false)
    void scene.zk.get('/a')
    change(old, 11)
    world.lastLink.break()
    world.lastLink.break()
    await world.settle()
    assert.equal(new Set(world.links.map(({ server }) => server.host)).size, 3)
    assert.deepEqual(typesOf(old.requests()), [OpCode.ping, OpCode.getData])
    assert.deepEqual([scene.changes, scene.states, old.isClosed], [['/w/11'], [], false])
  })

  it('stays if the other server does not know its session, which may be local', async () => {
    const scene = await Scene.start()
    await scene.notice(false)
    await scene.world.accept({ id: 0n, timeOut: 0 })
    assert.deepEqual([scene.states, scene.old.isClosed, scene.world.links.length], [[], false, 2])
  })

  it('does not stay after another server has taken its session', async () => {
    const scene = await Scene.start()
    await scene.stream()
    await scene.notice(false)
    await scene.world.accept(quorate)
    await scene.refuseAll()
    assert.deepEqual([scene.states, scene.old.isClosed], [['disconnected'], true])
  })

  for (const [servers, waitedMs] of [
    ['a,b,c', 775],
    ['a', 25],
  ] as const)
    it(`reports the disconnect after ${waitedMs} ms if it must leave ${servers}`, async () => {
      const scene = await Scene.start({ servers })
      await scene.notice()
      const set = scene.zk.set('/a', '1')
      assert.equal(await scene.refuseAll(), waitedMs)
      assert.deepEqual([scene.states, scene.old.isClosed], [['disconnected'], true])
      await scene.world.accept(quorate)
      await scene.world.replyToNext({ body: statBody })
      await set
    })

  it('returns to the old server if that connection has closed and the only other server refuses', async () => {
    const scene = await Scene.start({ servers: 'a,b' })
    const { world, old } = scene
    await scene.notice()
    old.break(new Error('reset'))
    for (const pauseMs of [25, 50]) {
      assert.notEqual(world.lastLink.server.host, old.server.host)
      world.lastLink.break(new Error('refused'))
      await world.advance(pauseMs)
    }
    assert.equal(world.lastLink.server.host, old.server.host)
    await world.accept(quorate)
    const set = scene.zk.set('/a', '1')
    await world.replyToNext({ body: statBody })
    await set
    assert.deepEqual(scene.states, [])
  })

  it('reports the disconnect after a third of the session timeout if no server answers', async () => {
    const scene = await Scene.start()
    await scene.notice()
    await scene.world.advance(timeout / 3 - 1)
    assert.deepEqual([scene.states, scene.world.links.length], [[], 3])
    await scene.world.advance(1)
    assert.deepEqual(scene.states, ['disconnected'])
  })

  it('accepts no read-only server in a move', async () => {
    const scene = await Scene.start({ options: { readOnly: true } })
    await scene.notice()
    assert.equal(scene.world.lastLink.open().readOnly, false)
  })
})

describe('a server that is silent for a third of the session timeout', () => {
  for (const idleMs of [0, timeout / 6, timeout / 3 - 1])
    it(`costs a client that was idle for ${idleMs} ms neither its connection nor its leases`, async () => {
      const { world, zk, old, states } = await Scene.start()
      await world.advance(idleMs)
      const set = zk.set('/a', '1')
      await world.settle()
      await world.advance(timeout / 3)
      assert.ok(zk.confirmedAtMs + timeout - world.clock.nowMs() > timeout / 3)
      for (const { xid, type } of old.requests())
        old.reply(xid, type === OpCode.ping ? {} : { body: statBody })
      await set
      assert.deepEqual([states, old.isClosed], [[], false])
    })
})

describe('a move', () => {
  it('sends a credential that is added while the watches are restored', async () => {
    const scene = await Scene.start({ session: partitioned })
    const { world } = scene
    await scene.stream()
    await scene.notice()
    await world.accept(partitioned)
    void scene.zk.addAuth('digest', 'a:a')
    await world.reply(Xid.setWatches)
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.setWatches2, OpCode.auth])
  })

  it('to a longer timeout does not apply it to replies of the old server', async () => {
    const scene = await Scene.start({ session: { capabilities: Capability.statChecks } })
    void scene.zk.addAuth('digest', 'a:a')
    await scene.world.replyToNext({})
    await scene.notice()
    await scene.world.accept({ timeOut: 2 * timeout })
    scene.old.reply(Xid.ping)
    assert.equal(scene.zk.sessionLease(() => {}).leftMs, 20_000)
  })

  it('stays final after an optional request', async () => {
    const scene = await Scene.start()
    await scene.notice()
    await scene.notice(false)
    assert.equal(await scene.refuseAll(), 775)
  })

  it('does not return to a connection that has closed, or dial its server', async () => {
    const scene = await Scene.start()
    await scene.notice(false)
    scene.old.break()
    assert.equal(await scene.refuseAll(), 775)
    assert.ok(scene.world.links.slice(1, -1).every(({ server }) => server !== scene.old.server))
  })

  it('does not return after a failed login elsewhere, and tries each server once', async () => {
    const scene = await Scene.start()
    const { world } = scene
    void scene.zk.addAuth('digest', 'a:a')
    await world.settle()
    await scene.notice(false)
    assert.equal(world.links.length, 1, 'it waits for the credential')
    await world.reply(Xid.auth)
    await world.accept(quorate)
    await world.reply(Xid.auth, { err: ErrorCode.AuthFailed })
    await world.dropConnection(0)
    assert.deepEqual([scene.states, scene.old.isClosed], [['disconnected'], true])
  })

  it('that is optional happens if it needs no state change', async () => {
    for (const session of [quorate, partitioned]) {
      const scene = await Scene.start({ session })
      if (session === quorate) {
        void scene.zk.addWatch('/w', {})
        await scene.world.replyToNext({ body: new Uint8Array(4) })
      }
      await scene.notice(false)
      assert.equal(scene.world.links.length, 2)
    }
  })

  it('lets a closing session end on the old server', async () => {
    const scene = await Scene.start({ servers: 'a,b' })
    await scene.notice()
    void scene.zk.close()
    await scene.world.dropConnection(0)
    assert.deepEqual(typesOf(scene.old.requests()), [OpCode.ping, OpCode.closeSession])
  })

  it('that fails ends a closing session without another dial', async () => {
    const scene = await Scene.start()
    await scene.notice()
    void scene.zk.close()
    scene.old.break()
    await scene.world.accept({ id: 0n, timeOut: 0 })
    assert.deepEqual([scene.states, scene.world.links.length], [['closed'], 2])
  })

  it('ends in time during a pause between dials, and explains late calls', async () => {
    const scene = await Scene.start({ servers: 'a,b' })
    const { world } = scene
    await scene.notice()
    const late = assert.rejects(scene.zk.get('/a', { deadlineMs: 100 }), /is moving/)
    await world.advance(timeout / 3 - 1)
    world.lastLink.break()
    scene.old.break()
    await world.advance(1)
    assert.deepEqual([scene.states, world.links.length], [['disconnected'], 4])
    await late
  })

  it('polls a lagging old server with one ping at a time', async () => {
    const scene = await Scene.start()
    const { world, old } = scene
    await scene.stream()
    await scene.notice()
    old.reply(old.requests()[0].xid, { zxid: 10 })
    await world.accept(quorate)
    await world.reply(Xid.setWatches, { zxid: 20 })
    const pingsWithin = async (ms: number, zxid: number): Promise<number> => {
      change(old, zxid)
      await world.advance(ms)
      return old.requests().length
    }
    assert.deepEqual([await pingsWithin(0, 11), await pingsWithin(50, 12)], [1, 0])
    old.reply(Xid.ping, { zxid: 12 })
    assert.deepEqual([await pingsWithin(4, 13), await pingsWithin(1, 14)], [0, 1])
  })

  it('has a gap if the old server does not order its events', async () => {
    const scene = await Scene.start({ session: partitioned })
    await scene.stream()
    await scene.notice()
    scene.old.reply(Xid.ping, { zxid: 12 })
    await scene.world.accept(quorate)
    await scene.world.reply(Xid.setWatches, { zxid: 12 })
    assert.deepEqual(scene.changes, ['gap'])
  })

  it('is given up when it would withhold more than 100,000 events', async () => {
    const scene = await Scene.start()
    await scene.notice(false)
    const event = eventFrame(EventType.nodeDataChanged, '/a', 11)
    scene.old.receive(Buffer.alloc(event.length * 100_000, event))
    assert.equal(scene.world.lastLink.isClosed, false)
    change(scene.old, 12)
    assert.deepEqual([scene.world.lastLink.isClosed, scene.zk.lastZxid], [true, 12])
  })

  it('to a shorter timeout shortens the lease and its heartbeat interval', async () => {
    const scene = await Scene.start({ session: { capabilities: Capability.statChecks } })
    await scene.stream()
    const lease = scene.zk.sessionLease(() => {})
    await scene.notice()
    await scene.world.accept({ ...quorate, timeOut: 600 })
    scene.old.reply(Xid.ping)
    assert.equal(lease.leftMs, 400)
    await scene.world.reply(Xid.setWatches)
    scene.world.lastLink.requests()
    await scene.world.advance(50)
    assert.deepEqual(typesOf(await scene.world.sentRequests()), [OpCode.sync])
  })
})
