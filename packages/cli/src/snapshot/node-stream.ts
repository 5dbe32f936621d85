/** Streams the nodes of a snapshot one at a time, without building a tree in memory. */
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import {
  statPersisted,
  type StatPersisted,
  statPersistedLength,
} from '@quorate/protocol/client/stat'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'

export interface SnapshotNode {
  readonly path: string
  readonly stat: StatPersisted
  /** Valid only during the call. Null if the node has null data. */
  readonly data: Uint8Array | null
  /** Undefined if the snapshot's ACL table lacks the node's ACL id. */
  readonly acl: readonly Acl[] | undefined
}

export interface SnapshotSession {
  readonly timeoutMs: number
  ephemeralCount: number
}

const openAclId = -1

export class NodeStream implements TreeLoader {
  /** The ephemeral counts are complete only after the last node. */
  readonly sessions: Map<SessionId, SnapshotSession> = new Map()
  nodeCount = 0
  readonly #visit: (node: SnapshotNode) => void
  readonly #acls = new Map<number, readonly Acl[]>([[openAclId, openAcl]])

  /** @param visit gets the nodes, parents before their children */
  constructor(visit: (node: SnapshotNode) => void) {
    this.#visit = visit
  }

  addSession(id: SessionId, timeoutMs: number): void {
    this.sessions.set(id, { timeoutMs, ephemeralCount: 0 })
  }

  addAcl(aclId: number, acl: readonly Acl[]): void {
    this.#acls.set(aclId, acl)
  }

  addNode(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    dataStart: number,
    dataEnd: number,
    aclId: number,
    statAt: number,
  ): void {
    const stat = decode(statPersisted, bytes.subarray(statAt, statAt + statPersistedLength))
    const owner = this.sessions.get(BigInt.asUintN(64, stat.ephemeralOwner) as SessionId)
    if (owner !== undefined) owner.ephemeralCount++
    this.nodeCount++
    this.#visit({
      path: utf8Decode(bytes, pathStart, pathEnd) || '/',
      stat,
      data: dataStart < 0 ? null : bytes.subarray(dataStart, dataEnd),
      acl: this.#acls.get(aclId),
    })
  }

  finish(): void {}
}

/** Counts the nodes of a snapshot. */
export class NodeCounter implements TreeLoader {
  count = 0
  addSession(): void {}
  addAcl(): void {}
  addNode(): void {
    this.count++
  }
  finish(): void {}
}
