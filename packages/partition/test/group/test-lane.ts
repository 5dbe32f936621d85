/** A lane that records what it receives, in order. */
import type {
  Arrival,
  Handover,
  Lane,
  LaneListener,
  LaneLoss,
  LaneSession,
} from '../../src/ports/groups.ts'
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import {
  addWatchRequest,
  createRequest,
  pathVersionRequest,
  pathWatchRequest,
  setDataRequest,
  watcherEvent,
} from '@quorate/protocol/client/client-records'
import {
  connectRequest,
  connectResponse,
  replyHeader,
} from '@quorate/protocol/client/connect-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { AddWatchMode, EventType } from '@quorate/protocol/client/watch-event'
import { type Codec, decode, encode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { GroupWorld } from './group-world.ts'

const eventNames = new Map<number, string>([
  [EventType.nodeCreated, 'created'],
  [EventType.nodeDeleted, 'deleted'],
  [EventType.nodeDataChanged, 'changed'],
  [EventType.nodeChildrenChanged, 'children'],
])

export const noRecord: Codec<object> = { encode() {}, decode: () => ({}) }

export class TestLane implements LaneListener {
  readonly lane: Lane
  readonly replies: { readonly err: number; readonly body: Uint8Array }[] = []
  /** Events and notices, such as "changed /t/a" and "released /t/a". */
  readonly notices: string[] = []
  readonly handovers: Handover[] = []
  identities: readonly Identity[] = []
  id: SessionId
  closure: string | undefined
  loss: LaneLoss | undefined
  readonly #world: GroupWorld
  #xid = 0

  constructor(world: GroupWorld, group: number, given?: Partial<LaneSession> & { id: SessionId }) {
    const defaults = { timeoutMs: 10_000, generation: 0, capabilities: undefined, identities: [] }
    const session = given && { ...defaults, ...given }
    this.#world = world
    this.id = given?.id ?? (0n as SessionId)
    this.lane = world.groups.openLane(
      group,
      { remoteAddress: '10.0.0.1', remotePort: 1, session },
      this,
    )
  }

  handshake(): this {
    const passwd = new Uint8Array(16)
    const request = {
      protocolVersion: 0,
      lastZxidSeen: 0,
      timeOut: 10_000,
      sessionId: this.id,
      passwd,
      readOnly: false,
    }
    const bytes = encode(connectRequest, request)
    this.lane.send(bytes, 0, bytes.length)
    this.#world.run()
    return this
  }

  send<Request>(type: number, codec: Codec<Request>, request: Request): void {
    const writer = new JuteWriter()
    writer.writeInt(++this.#xid)
    writer.writeInt(type)
    codec.encode(writer, request)
    this.lane.send(writer.bytes, 0, writer.position)
  }

  /** The error codes of the replies that arrive now. */
  errors(): number[] {
    this.#world.run()
    return this.replies.splice(0).map(({ err }) => err)
  }

  ask<Request>(type: number, codec: Codec<Request>, request: Request) {
    this.send(type, codec, request)
    this.#world.run()
    return this.replies.pop()!
  }

  create(
    path: string,
    { flags = 0, acl = openAcl }: { flags?: number; acl?: readonly Acl[] } = {},
  ) {
    return this.ask(OpCode.create, createRequest, { path, data: null, acl, flags }).err
  }

  set(path: string, data = Uint8Array.of(1)): number {
    return this.ask(OpCode.setData, setDataRequest, { path, data, version: -1 }).err
  }

  delete(path: string): number {
    return this.ask(OpCode.delete, pathVersionRequest, { path, version: -1 }).err
  }

  exists(path: string, watch = false): number {
    return this.ask(OpCode.exists, pathWatchRequest, { path, watch }).err
  }

  watchChildren(path: string): void {
    this.ask(OpCode.getChildren, pathWatchRequest, { path, watch: true })
  }

  addWatch(path: string, mode: keyof typeof AddWatchMode): void {
    this.ask(OpCode.addWatch, addWatchRequest, { path, mode: AddWatchMode[mode] })
  }

  adopt(handover: Handover): string {
    return this.#world.wait<string>((done) => this.lane.adopt(handover, done))
  }

  frame(bytes: Uint8Array, start: number, end: number): void {
    const frame = bytes.slice(start, end)
    if (this.id === 0n) return void (this.id = decode(connectResponse, frame).sessionId)
    const { xid, err } = decode(replyHeader, frame)
    const body = frame.subarray(16)
    if (xid !== Xid.notification) return void this.replies.push({ err, body })
    const { type, path } = decode(watcherEvent, body)
    this.notices.push(`${eventNames.get(type)} ${path}`)
  }

  runBegan(): void {}

  runEnded(): void {}

  identified(identities: readonly Identity[]): void {
    this.identities = identities
  }

  released(handover: Handover): void {
    this.handovers.push(handover)
    this.notices.push(`released ${handover.unit}`)
  }

  arrived({ unit }: Arrival): void {
    this.notices.push(`arrived ${unit}`)
  }

  closed(cause: string, loss?: LaneLoss): void {
    this.loss = loss
    this.closure = cause
  }
}
