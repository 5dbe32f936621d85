/** Members that get a snapshot whenever they rejoin, and clients that read their retained changes. */
import assert from 'node:assert/strict'
import {
  changePage,
  type ChangePage,
  ChangePageFlag,
  ChangeScope,
  changesRequest,
  ChangeStatus,
  historyPage,
  historyRequest,
  pushedChangePage,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import {
  type MemberMachine,
  MemberWorld,
  type MemberWorldOptions,
} from '../../member/member-world.ts'
import { type Reply, sendCreate, sendSetData, type TestClient } from '../../replica-fixture.ts'

/** The ensemble has the node `/a`. */
export function peerWorld(count = 3, options: MemberWorldOptions = {}) {
  const world = new MemberWorld(count, {
    engine: { forceSnapshotSync: true },
    journal: { chunkBytes: 512 },
    ...options,
  })
  const leader = world.establish()
  const client = new PeerClient(leader)
  sendCreate(client.client, '/a')
  client.reply()
  const followers = world.machines.filter((it) => it !== leader)
  return { world, leader, followers, start: client.read(null).cursor! }
}

export function valuesUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, i) => String(i))
}

export function codesOf({ reports }: MemberMachine): string[] {
  return reports.map(({ code }) => code).filter((code) => code.startsWith('CHANGES_'))
}

export class PeerClient {
  readonly client: TestClient
  readonly #world: MemberWorld

  constructor(machine: MemberMachine, client?: TestClient) {
    this.#world = machine.world
    this.client =
      client ?? machine.connectedClient({ timeOut: 20_000, capabilities: Capability.changes })
  }

  reply(): Reply {
    return this.#replies(1)[0]
  }

  /** Sets `/a` to each value. */
  write(...values: readonly string[]): void {
    for (const value of values) {
      sendSetData(this.client, '/a', value)
      assert.equal(this.reply().err, 0)
    }
  }

  read(cursor: Uint8Array | null): ChangePage {
    const request = { streamId: 1, path: '/a', scope: ChangeScope.node, flags: 0, cursor }
    this.client.send(OpCode.readChanges, changesRequest, request)
    const [reply, pushed] = this.#replies(1)
    const page = decode(changePage, reply.body)
    if ((page.flags & ChangePageFlag.pending) === 0) return page
    return decode(pushedChangePage, (pushed ?? this.reply()).body).page
  }

  /** The values of `/a` after the cursor, or the final status. It waits while the server says `later`. */
  valuesAfter(start: Uint8Array): string[] | number {
    const values: string[] = []
    let cursor = start
    for (let count = 0; count < 2_000; count++) {
      const page = this.read(cursor)
      if (page.status === ChangeStatus.later) {
        this.#world.run(100)
        continue
      }
      if (page.status !== ChangeStatus.ok) return page.status
      values.push(...page.changes.map(({ value }) => utf8Decode(value!)))
      if ((page.flags & ChangePageFlag.caughtUp) !== 0) return values
      cursor = page.cursor!
    }
    throw new Error('the stream does not catch up')
  }

  /** `value address identities…` for each change of the path, oldest first. */
  writers(path = '/a'): string[] {
    this.client.send(OpCode.getHistory, historyRequest, { path, before: null, limit: 100 })
    return decode(historyPage, this.reply().body)
      .records.map(({ value, address, identities }) =>
        [value === null ? '-' : utf8Decode(value), address, ...identities].join(' ').trim(),
      )
      .toReversed()
  }

  #replies(count: number): Reply[] {
    const replies: Reply[] = []
    this.#world.runUntil(() => replies.push(...this.client.takeReplies()) >= count)
    return replies
  }
}
