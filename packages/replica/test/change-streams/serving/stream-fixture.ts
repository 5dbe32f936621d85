/** Clients that read changes and histories from real members, one request at a time. */
import assert from 'node:assert/strict'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  ChangeFlag,
  changePage,
  type ChangePage,
  ChangePageFlag,
  type ChangeRecord,
  ChangeRequestFlag,
  ChangeScope,
  changesRequest,
  type ChangesRequest,
  ChangeStatus,
  ChangeType,
  historyPage,
  type HistoryPage,
  type HistoryRecord,
  historyRequest,
  pushedChangePage,
  type PushedChangePage,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { lend } from '../../../../simulator/src/network/lend.ts'
import type { ChangeLimits } from '../../../src/change-streams/serving/change-source.ts'
import {
  type MemberMachine,
  MemberWorld,
  type MemberWorldOptions,
} from '../../member/member-world.ts'
import { authenticate, create, type TestClient } from '../../replica-fixture.ts'

export const { caughtUp, endsListing, pending } = ChangePageFlag
export const { lists, waits, closes } = ChangeRequestFlag
export const ownerAcl: readonly Acl[] = [
  { perms: Perms.all, id: { scheme: 'digest', id: digestId('owner:secret') } },
]

export class StreamClient {
  readonly client: TestClient
  /** Follows the pages that {@link page} and {@link pushes} return. */
  cursor: Uint8Array | null = null
  readonly #machine: MemberMachine
  readonly #defaults: Partial<ChangesRequest>
  #pushes: PushedChangePage[] = []

  constructor(machine: MemberMachine, defaults: Partial<ChangesRequest> = {}) {
    this.#machine = machine
    this.#defaults = defaults
    this.client = machine.connectedClient({ capabilities: Capability.changes })
  }

  /** Starts the stream at the present. */
  open(): this {
    this.page({ cursor: null })
    return this
  }

  request(more: Partial<ChangesRequest> = {}): ChangesRequest {
    const request = { streamId: 1, path: '/app', scope: ChangeScope.subtree, flags: 0 }
    return { ...request, cursor: this.cursor, ...this.#defaults, ...more }
  }

  /** The reply itself, which may be pending. */
  ask(more: Partial<ChangesRequest> = {}): ChangePage {
    const xid = this.client.send(OpCode.readChanges, changesRequest, this.request(more))
    const reply = this.#receive().find((it) => it.xid === xid)
    assert.equal(reply?.err, ErrorCode.Ok)
    return this.#follow(decode(changePage, reply.body))
  }

  /** Sends a request without ending the server's event-loop iteration. */
  askInThisTurn(more: Partial<ChangesRequest>): void {
    const frame = this.client.frame(OpCode.readChanges, changesRequest, this.request(more))
    lend(frame, (lent) =>
      this.#machine.member.serveInput(this.client.connection, lent, 0, lent.length),
    )
  }

  /** The reply, or the push that it announces unless the stream is caught up. */
  page(more: Partial<ChangesRequest> = {}): ChangePage {
    const reply = this.ask(more)
    return reply.flags === pending ? this.nextPush() : reply
  }

  /** Reads until the stream is caught up. */
  pages(more: Partial<ChangesRequest> = {}): ChangePage[] {
    const pages = [this.page(more)]
    while ((pages.at(-1)!.flags & caughtUp) === 0) {
      assert.equal(pages.at(-1)!.status, ChangeStatus.ok)
      assert.ok(pages.length < 1_000, 'the stream makes progress')
      pages.push(this.page({ ...more, cursor: this.cursor }))
    }
    return pages
  }

  changes(more: Partial<ChangesRequest> = {}): ChangeRecord[] {
    return this.pages(more).flatMap((page) => page.changes)
  }

  lines(more: Partial<ChangesRequest> = {}): string[] {
    return this.changes(more).map(lineOf)
  }

  pushes(): PushedChangePage[] {
    this.#receive()
    for (const { page } of this.#pushes) this.#follow(page)
    return this.#pushes.splice(0)
  }

  nextPush(): ChangePage {
    this.#machine.world.runUntil(() => this.#receive().length + this.#pushes.length > 0)
    return this.#follow(this.#pushes.shift()!.page)
  }

  historyPage(path: string, before: Uint8Array | null = null, limit = 100): HistoryPage {
    const xid = this.client.send(OpCode.getHistory, historyRequest, { path, before, limit })
    const replies = this.#receive()
    this.#machine.world.runUntil(() => replies.push(...this.#receive()) > 0)
    assert.deepEqual([replies[0].xid, replies[0].err], [xid, ErrorCode.Ok])
    return decode(historyPage, replies[0].body)
  }

  history(path: string, limit = 100): HistoryRecord[] {
    const pages = [this.historyPage(path, null, limit)]
    for (let next; (next = pages.at(-1)!.next) !== null;)
      pages.push(this.historyPage(path, next, limit))
    for (const { status, records } of pages)
      assert.ok(status === ChangeStatus.ok && records.length <= limit)
    return pages.flatMap(({ records }) => records)
  }

  #receive(): ReturnType<TestClient['takeReplies']> {
    const frames = this.client.takeReplies()
    for (const { xid, body } of frames)
      if (xid === Xid.changes) this.#pushes.push(decode(pushedChangePage, body))
    return frames.filter(({ xid }) => xid !== Xid.changes)
  }

  #follow(page: ChangePage): ChangePage {
    this.cursor = page.cursor ?? this.cursor
    return page
  }
}

export interface Scene {
  readonly world: MemberWorld
  readonly leader: MemberMachine
  readonly followers: readonly MemberMachine[]
  /** Has the identity of {@link ownerAcl}. */
  readonly owner: StreamClient
  readonly writer: TestClient
}

/** An ensemble that has the node /app. */
export function scene(
  options: MemberWorldOptions & { limits?: Partial<ChangeLimits>; count?: number } = {},
): Scene {
  const replica = { ...options.replica, changeLimits: options.limits }
  const world = new MemberWorld(options.count ?? 1, { ...options, replica })
  const leader = world.establish()
  const owner = new StreamClient(leader)
  authenticate(owner.client, 'owner:secret')
  put(owner.client, '/app', '')
  const followers = world.machines.filter((it) => it !== leader)
  return { world, leader, followers, owner, writer: owner.client }
}

export function put(client: TestClient, path: string, value = 'x', acl = openAcl): void {
  assert.equal(create(client, path, { data: utf8Encode(value), acl }).err, ErrorCode.Ok)
}

export function multi(client: TestClient, ops: readonly MultiOp[]): void {
  assert.equal(client.ask(OpCode.multi, multiRequest, ops).err, ErrorCode.Ok)
}

export function createOp(path: string, value = 'x', acl = openAcl): MultiOp {
  return { type: OpCode.create, path, data: utf8Encode(value), acl, flags: 0 }
}

export function setOp(path: string, value: string): MultiOp {
  return { type: OpCode.setData, path, data: utf8Encode(value), version: -1 }
}

/** `type path value`, with `?` for the value of an unreadable node. */
export function lineOf(record: ChangeRecord | HistoryRecord): string {
  const { type, flags, value } = record
  const text = value === null ? '' : utf8Decode(value, 0, value.length)
  const path = 'path' in record ? record.path : ''
  const shown = (flags & ChangeFlag.unreadable) === 0 ? text : `?${text}`
  return [Object.keys(ChangeType)[type], path, shown].filter(Boolean).join(' ')
}

export function waitingCount({ member }: MemberMachine): number {
  return member.inspection.counters()['change_streams_waiting']
}
