/**
 * Loads and saves everything that a stored tree keeps wholly in memory: sessions, ACLs, outcomes and totals.
 *
 * {@link StoredHead.write} saves only what has changed since its last call, so every batch must reach the store, in order.
 */
import { type SessionId, sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { type AclTable, openAclId } from '../../acl/acl-table.ts'
import type { OutcomeTable } from '../../outcomes/outcome-table.ts'
import type { SessionEnds } from '../../sessions/session-ends.ts'
import type { DigestSum } from '../../store/node-digest.ts'
import { scanAll } from '../ports/key-order.ts'
import type { KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'
import { decodeAcl, putAcl, readAcls } from './acl-records.ts'
import { outcomesIn, putOutcomes, readOutcomeRecords } from './outcome-records.ts'
import { decodeOwned, kindOfOwned, ttlRange } from './owner-index.ts'
import {
  loadSessionEnds,
  putSession,
  putSessionEnds,
  readSessions,
  type SessionRecord,
} from './session-records.ts'
import { putTreeRecord, readTreeRecord } from './tree-record.ts'

/** The part of a tree's state that is saved here. */
export interface HeadState {
  readonly acls: AclTable
  readonly timeoutMsBySession: Map<SessionId, number>
  readonly sessionEnds: SessionEnds
  readonly closedOwners: Set<SessionId>
  readonly digest: DigestSum
  readonly extendedTypesEnabled: boolean
  lastZxid: Zxid
  exactZxid: Zxid
}

/** Counts over all nodes, cached or not. */
export interface StoredCounts {
  nodeCount: number
  contentBytes: number
  containerCount: number
  ttlCount: number
  readonly ephemeralsBySession: Map<SessionId, number>
  /** The ACL table's own reference counts also include proposals in flight. The open ACL of id −1 is not saved. */
  readonly nodesByAcl: Map<number, number>
}

export function emptyStoredCounts(): StoredCounts {
  return {
    nodeCount: 0,
    contentBytes: 0,
    containerCount: 0,
    ttlCount: 0,
    ephemeralsBySession: new Map(),
    nodesByAcl: new Map(),
  }
}

/** Changes a count, and removes it when it reaches zero. */
export function addCount<K>(counts: Map<K, number>, key: K, change: number): void {
  const count = (counts.get(key) ?? 0) + change
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}

export class StoredHead {
  readonly #state: HeadState
  readonly #counts: StoredCounts
  readonly #outcomes: OutcomeTable
  readonly #savedSessions = new Map<SessionId, SessionRecord>()
  readonly #savedNodesByAcl = new Map<number, number>()
  #savedEndCount = 0

  /** `state`, `counts` and `outcomes` must be empty. */
  constructor(state: HeadState, counts: StoredCounts, outcomes: OutcomeTable) {
    this.#state = state
    this.#counts = counts
    this.#outcomes = outcomes
    outcomes.trackChanges()
  }

  /**
   * Fills the state from a store. Each ACL gets one reference for each stored node that has it.
   * @throws TreeError TREE_STORE_VERSION, TREE_STORE_CORRUPT
   */
  load(reader: KeyValueReader): void {
    const state = this.#state
    const record = readTreeRecord(reader)
    const { nodeCount, contentBytes, containerCount, ttlCount } = record
    state.lastZxid = record.zxid
    state.exactZxid = record.exactZxid
    state.digest.set(record.digest)
    Object.assign(this.#counts, { nodeCount, contentBytes, containerCount, ttlCount })
    this.#loadSessions(reader)
    this.#loadAcls(reader)
    for (const session of readOutcomeRecords(reader))
      for (const entry of outcomesIn(session)) this.#outcomes.restore(entry)
    this.#outcomes.beginWith(record.outcomes, record.zxid, record.outcomes.isExact)
    this.#outcomes.trackChanges()
    if (record.extendedTypesEnabled !== state.extendedTypesEnabled) this.#recountTtlNodes(reader)
  }

  /** Adds the tree record, and the other changes since the last call or since {@link load}. */
  write(batch: WriteBatch): void {
    const { lastZxid, exactZxid, digest, extendedTypesEnabled } = this.#state
    const { head, sessions } = this.#outcomes.takeChanges()
    this.#writeSessions(batch)
    this.#writeAcls(batch)
    putOutcomes(batch, this.#outcomes, sessions)
    const { nodeCount, contentBytes, containerCount, ttlCount } = this.#counts
    putTreeRecord(batch, {
      zxid: lastZxid,
      exactZxid,
      digest,
      nodeCount,
      contentBytes,
      containerCount,
      ttlCount,
      extendedTypesEnabled,
      outcomes: head,
    })
  }

  #loadSessions(reader: KeyValueReader): void {
    const { timeoutMsBySession, closedOwners, sessionEnds } = this.#state
    for (const [id, session] of readSessions(reader)) {
      this.#savedSessions.set(id, session)
      if (session.timeoutMs !== undefined) timeoutMsBySession.set(id, session.timeoutMs)
      if (session.isClosedOwner) closedOwners.add(id)
      addCount(this.#counts.ephemeralsBySession, id, session.ephemeralCount)
    }
    loadSessionEnds(reader, sessionEnds)
    this.#savedEndCount = sessionEnds.count
  }

  #loadAcls(reader: KeyValueReader): void {
    const { acls } = this.#state
    for (const record of readAcls(reader)) {
      const { id, nodeCount, isLost } = record
      if (isLost) acls.loadLost(id)
      else acls.load(id, decodeAcl(record))
      acls.addReference(id, nodeCount)
      this.#counts.nodesByAcl.set(id, nodeCount)
      this.#savedNodesByAcl.set(id, nodeCount)
    }
  }

  /** Without extended types, the owner of a TTL node counts as a session. */
  #recountTtlNodes(reader: KeyValueReader): void {
    const change = this.#state.extendedTypesEnabled ? 1 : -1
    for (const entry of scanAll(reader, ttlRange)) {
      const node = decodeOwned(entry)
      if (kindOfOwned(node, true) !== 'ttl') continue
      this.#counts.ttlCount += change
      addCount(
        this.#counts.ephemeralsBySession,
        sessionIdOf(node.ownerHigh, node.ownerLow),
        -change,
      )
    }
  }

  #writeSessions(batch: WriteBatch): void {
    const { timeoutMsBySession, closedOwners, sessionEnds } = this.#state
    const saved = this.#savedSessions
    for (const id of saved.keys()) this.#writeSession(batch, id)
    for (const sessions of [timeoutMsBySession, this.#counts.ephemeralsBySession, closedOwners])
      for (const id of sessions.keys()) if (!saved.has(id)) this.#writeSession(batch, id)
    if (sessionEnds.count === this.#savedEndCount) return
    this.#savedEndCount = sessionEnds.count
    putSessionEnds(batch, sessionEnds)
  }

  #writeSession(batch: WriteBatch, id: SessionId): void {
    const timeoutMs = this.#state.timeoutMsBySession.get(id)
    const ephemeralCount = this.#counts.ephemeralsBySession.get(id) ?? 0
    const isClosedOwner = this.#state.closedOwners.has(id)
    const saved = this.#savedSessions.get(id)
    if (timeoutMs === undefined && ephemeralCount === 0 && !isClosedOwner) {
      if (this.#savedSessions.delete(id)) putSession(batch, id, undefined)
    } else if (
      saved?.ephemeralCount !== ephemeralCount ||
      saved.timeoutMs !== timeoutMs ||
      saved.isClosedOwner !== isClosedOwner
    ) {
      const record = { timeoutMs, ephemeralCount, isClosedOwner }
      this.#savedSessions.set(id, record)
      putSession(batch, id, record)
    }
  }

  #writeAcls(batch: WriteBatch): void {
    const { nodesByAcl } = this.#counts
    const saved = this.#savedNodesByAcl
    for (const ids of [saved, nodesByAcl]) {
      for (const id of ids.keys()) {
        const nodeCount = nodesByAcl.get(id) ?? 0
        const change = nodeCount - (saved.get(id) ?? 0)
        if (change === 0 || id === openAclId) continue
        addCount(saved, id, change)
        putAcl(batch, this.#state.acls, id, nodeCount)
      }
    }
  }
}
