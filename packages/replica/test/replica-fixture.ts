/** A standalone replica whose disk completes immediately, and clients that record the frames they receive. */
import assert from 'node:assert/strict'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import {
  authPacket,
  createRequest,
  type CreateRequest,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  setAclRequest,
  setDataRequest,
  watcherEvent,
} from '@quorate/protocol/client/client-records'
import {
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type ConnectResponse,
  replyHeader,
  type ReplyHeader,
} from '@quorate/protocol/client/connect-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { buffer, type Codec, decode, encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type SessionId, sessionPassword, type Zxid } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ServerDriver } from '../src/composition/server-driver.ts'
import { ServerReplica } from '../src/composition/server-replica.ts'
import type { ClientConnection } from '../src/connection/client-connection.ts'
import type { ClientLink, ReplicaReport } from '../src/driver-port.ts'
import { replicaDefaults, type ReplicaOptions } from '../src/replica-options.ts'
import { lend } from '../../simulator/src/network/lend.ts'
import { freshTree } from '../../tree/test/tree-fixture.ts'
import { FakeHistory } from './fake-history.ts'
import { BasicDriver } from './basic-driver.ts'

export interface Reply extends ReplyHeader {
  readonly body: Uint8Array
}

/** The server that a client is connected to. */
export interface ClientWorld {
  readonly closed: TestClient[]
  receive(client: TestClient, bytes: Uint8Array): void
  drained(client: TestClient): void
}

const connectDefaults: ConnectRequest = {
  protocolVersion: 0,
  lastZxidSeen: 0,
  timeOut: 10_000,
  sessionId: 0n as SessionId,
  passwd: new Uint8Array(16),
  readOnly: false,
}

/** The peer of one connection. */
export class TestClient implements ClientLink {
  readonly remoteAddress: string
  readonly remotePort = 40_000
  queuedBytes = 0
  isClosed = false
  isPaused = false
  connection!: ClientConnection
  readonly #world: ClientWorld
  #received: Uint8Array = new Uint8Array(0)
  #xid = 0

  /** If true, the client does not read: output stays queued until {@link drain}. */
  isStuck = false

  constructor(world: ClientWorld, remoteAddress: string) {
    this.#world = world
    this.remoteAddress = remoteAddress
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.#received = joined(this.#received, bytes.subarray(start, end))
    if (!this.isStuck) return true
    this.queuedBytes += end - start
    return false
  }

  /** The client reads everything that was queued. */
  drain(): void {
    this.isStuck = false
    this.queuedBytes = 0
    this.#world.drained(this)
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  close(): void {
    this.isClosed = true
    this.#world.closed.push(this)
  }

  sendRaw(bytes: Uint8Array): void {
    this.#world.receive(this, bytes)
  }

  sendFrame(body: Uint8Array): void {
    this.sendRaw(encode(buffer, body))
  }

  connect(options: Partial<ConnectRequest> = {}): ConnectResponse {
    this.sendConnect(options)
    const [frame] = this.takeFrames()
    return decode(connectResponse, frame)
  }

  /** Like {@link connect}, but does not wait for the response. */
  sendConnect(options: Partial<ConnectRequest> = {}): void {
    this.sendFrame(encode(connectRequest, { ...connectDefaults, ...options }))
  }

  /** Sends a request and returns its xid; replies are taken with {@link takeReplies}. */
  send<T>(type: number, codec: Codec<T>, record: T): number {
    this.sendRaw(this.frame(type, codec, record))
    return this.#xid
  }

  /** The frame of a request, length and header included, with the next xid. */
  frame<T>(type: number, codec: Codec<T>, record: T): Uint8Array {
    const body = new JuteWriter()
    body.writeInt(++this.#xid)
    body.writeInt(type)
    codec.encode(body, record)
    return encode(buffer, body.written())
  }

  /** Sends a request and returns all frames that came, the last of which must be its reply. */
  ask<T>(type: number, codec: Codec<T>, record: T): Reply {
    const xid = this.send(type, codec, record)
    const reply = this.takeReplies().at(-1)
    if (reply?.xid !== xid)
      throw new Error(`the reply to ${xid} did not come: ${JSON.stringify(reply)}`)
    return reply
  }

  takeFrames(): Uint8Array[] {
    const reader = new JuteReader(this.#received, 0, this.#received.length, {
      lengthMax: 0x7fff_ffff,
    })
    const frames: Uint8Array[] = []
    while (reader.remaining > 0) frames.push(reader.readBuffer()!)
    this.#received = new Uint8Array(0)
    return frames
  }

  takeReplies(): Reply[] {
    return this.takeFrames().map((frame) => ({
      ...decode(replyHeader, frame),
      body: frame.subarray(16),
    }))
  }

  takeXids(): number[] {
    return this.takeReplies().map(({ xid }) => xid)
  }

  takeXidsAndErrors(): [xid: number, err: number][] {
    return this.takeReplies().map(({ xid, err }) => [xid, err])
  }

  takeErrors(): number[] {
    return this.takeReplies().map(({ err }) => err)
  }
}

export const testOptions: ReplicaOptions = {
  ...replicaDefaults,
  tickTimeMs: 2_000,
  minSessionTimeoutMs: 4_000,
  maxSessionTimeoutMs: 40_000,
  random: () => 0.5,
}

export class TestReplica extends BasicDriver implements ServerDriver, ClientWorld {
  readonly tree: Tree
  readonly replica: ServerReplica
  readonly reports: ReplicaReport[] = []
  readonly txns: Uint8Array[] = []
  readonly images: SnapshotImage[] = []
  readonly closed: TestClient[] = []
  /** If false, an fsync waits for {@link completeSync}. */
  isDiskImmediate = true
  nowMs = 1_000_000
  wallMs = 1_700_000_000_000
  /** Completes the snapshot that is being written. */
  endSnapshot: (() => void) | undefined
  readonly #ledger: FakeHistory
  #timers: { readonly atMs: number; readonly run: () => void }[] = []
  #syncing: Zxid | undefined
  #isTurnEndWanted = false
  #isEndingTurn = false

  constructor(
    options: Partial<ReplicaOptions> = {},
    tree: Tree = freshTree(),
    start: { replayedCount?: number; replayedBytes?: number; isDiskless?: boolean } = {},
  ) {
    super()
    this.tree = tree
    this.#ledger = new FakeHistory(this, tree, start)
    this.replica = new ServerReplica({
      options: { ...testOptions, ...options },
      driver: this,
      storage: this.#ledger,
      isDiskless: start.isDiskless === true,
    })
    this.replica.start(() => {})
  }

  get monotonicMs(): number {
    return this.nowMs
  }

  client(remoteAddress = '127.0.0.1'): TestClient {
    const client = new TestClient(this, remoteAddress)
    client.connection = this.replica.clientConnected(client)!
    return client
  }

  /** A client with a session. */
  connectedClient(): TestClient {
    const client = this.client()
    client.connect()
    return client
  }

  receive(client: TestClient, bytes: Uint8Array): void {
    lend(bytes, (lent) => this.replica.serveInput(client.connection, lent, 0, lent.length))
    this.endTurn()
  }

  drained(client: TestClient): void {
    this.replica.drained(client.connection)
    this.endTurn()
  }

  advance(ms: number): void {
    this.nowMs += ms
    this.wallMs += ms
    this.replica.ticked()
    this.endTurn()
  }

  after(delayMs: number, run: () => void): Appointment {
    const timer = { atMs: this.nowMs + delayMs, run }
    this.#timers.push(timer)
    return { cancel: () => void (timer.run = () => {}) }
  }

  /** Advances the clock without a tick, and runs the timers that are due. */
  runTimers(ms: number): void {
    this.nowMs += ms
    this.wallMs += ms
    const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs)
    this.#timers = this.#timers.filter(({ atMs }) => atMs > this.nowMs)
    for (const { run } of due) run()
    this.endTurn()
  }

  append(_zxid: Zxid, txn: Uint8Array): void {
    this.txns.push(txn.slice())
  }

  sync(upTo: Zxid): void {
    this.#syncing = upTo
    if (this.isDiskImmediate) this.completeSync()
  }

  get isSyncing(): boolean {
    return this.#syncing !== undefined
  }

  completeSync(): void {
    const upTo = this.#syncing
    if (upTo === undefined) throw new Error('no fsync is in flight')
    this.#syncing = undefined
    this.#ledger.synced(upTo)
    this.endTurn()
  }

  requestTurnEnd(): void {
    this.#isTurnEndWanted = true
  }

  writeSnapshot(image: SnapshotImage, ended: () => void): void {
    this.images.push(image)
    this.endSnapshot = ended
  }

  abortSnapshot(): void {}

  failed(error: Error): void {
    throw error
  }

  report(report: ReplicaReport): void {
    this.reports.push(report)
  }

  endTurn(): void {
    // An fsync that completes immediately calls this from within an iteration.
    if (this.#isEndingTurn) return
    this.#isEndingTurn = true
    while (this.#isTurnEndWanted || this.closed.length > 0) {
      this.#isTurnEndWanted = false
      for (const client of this.closed.splice(0)) this.replica.disconnected(client.connection)
      this.replica.turnEnded()
    }
    this.#isEndingTurn = false
  }
}

export const noRecord: Codec<object> = { encode() {}, decode: () => ({}) }

export function joined(...parts: readonly Uint8Array[]): Uint8Array {
  return concatBytes(parts)
}

export function create(client: TestClient, path: string, more: Partial<CreateRequest> = {}): Reply {
  return client.ask(OpCode.create, createRequest, { path, ...createDefaults, ...more })
}

export function sendCreate(
  client: TestClient,
  path: string,
  more: Partial<CreateRequest> = {},
): number {
  return client.send(OpCode.create, createRequest, { path, ...createDefaults, ...more })
}

export function createFrame(
  client: TestClient,
  path: string,
  more: Partial<CreateRequest> = {},
): Uint8Array {
  return client.frame(OpCode.create, createRequest, { path, ...createDefaults, ...more })
}

export const createDefaults: Omit<CreateRequest, 'path'> = {
  data: Uint8Array.of(0x78),
  acl: openAcl,
  flags: 0,
}

export function exists(client: TestClient, path: string, watch = false): Reply {
  return client.ask(OpCode.exists, pathWatchRequest, { path, watch })
}

export function sendExists(client: TestClient, path: string, watch = false): number {
  return client.send(OpCode.exists, pathWatchRequest, { path, watch })
}

export function remove(client: TestClient, path: string, version = -1): Reply {
  return client.ask(OpCode.delete, pathVersionRequest, { path, version })
}

export function setData(client: TestClient, path: string, data: string, version = -1): Reply {
  return client.ask(OpCode.setData, setDataRequest, { path, data: utf8Encode(data), version })
}

export function sendSetData(client: TestClient, path: string, data: string): number {
  return client.send(OpCode.setData, setDataRequest, { path, data: utf8Encode(data), version: -1 })
}

export function setAcl(client: TestClient, path: string, acl: readonly Acl[], version = -1): Reply {
  return client.ask(OpCode.setACL, setAclRequest, { path, acl, version })
}

export function sendSync(client: TestClient, path = '/'): number {
  return client.send(OpCode.sync, pathRecord, { path })
}

export function sendClose(client: TestClient): number {
  return client.send(OpCode.closeSession, noRecord, {})
}

export function sendOutcomesQuery(client: TestClient, ended?: SessionId): number {
  const questions = [{ xid: 99, after: 0 }]
  const proof = ended === undefined ? {} : { ended: { id: ended, passwd: sessionPassword(ended) } }
  return client.send(OpCode.outcomes, outcomesRequest, { questions, ...proof })
}

/** Asks whether the root exists. */
export function sendLinearizableRead(client: TestClient): number {
  const read = Uint8Array.of(0, 0, 0, OpCode.exists, 0, 0, 0, 1, 0x2f, 0)
  return client.send(
    OpCode.linearizableRead,
    { ...noRecord, encode: (out) => out.writeBytes(read) },
    {},
  )
}

export function closeSession(client: TestClient): Reply {
  return client.ask(OpCode.closeSession, noRecord, {})
}

export function ping(client: TestClient): void {
  client.send(OpCode.ping, noRecord, {})
  assert.equal(client.takeReplies().length, 1)
}

export function authenticate(client: TestClient, userAndPassword: string): number {
  const auth = utf8Encode(userAndPassword)
  client.send(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth })
  return client.takeReplies().at(-1)!.err
}

/** The events among the frames that have come, as "type path". */
export function takeEvents(client: TestClient): string[] {
  return client.takeReplies().flatMap(({ xid, body }) => {
    if (xid !== Xid.notification) return []
    const { type, path } = decode(watcherEvent, body)
    return [`${type} ${path}`]
  })
}
