/**
 * The committed transactions of all groups in one order: the order in which they were first delivered. A transaction commits between
 * its request and its reply, so this order respects real time, and every client's view must fit it.
 */
import {
  type CopyRecord,
  type GroupId,
  type GroupRecord,
  isServed,
  type UnitRecord,
} from '@quorate/partition/model/records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn, TxnBody } from '@quorate/protocol/txn/txn-records'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import { CombinedTree, type Moment } from './combined-tree.ts'
import { type ControlEffects, controlEffectsOf } from './control-effects.ts'
import { unitOf } from './units.ts'

export interface Commit extends Moment {
  readonly group: GroupId
  /** The commit's node changes that clients can see. The removal of a closed session's ephemerals appears as deletes. */
  readonly writes: readonly NodeWrite[]
  /** Who caused the writes: a client's request, the end of a session, or the cleaner of containers and TTL nodes. */
  readonly cause: 'request' | 'close' | 'cleaner'
  readonly control: ControlEffects | undefined
}

export type NodeWrite = Extract<TxnBody, { readonly path: string }>

export function describeCommit({ group, header }: Commit): string {
  return `transaction ${formatZxid(header.zxid)} of group ${group}`
}

export class CombinedChronicle {
  readonly tree: CombinedTree = new CombinedTree()
  /** The placement map, as the root group has committed it. */
  readonly unitRecords: Map<string, UnitRecord> = new Map()
  readonly groupRecords: Map<GroupId, GroupRecord> = new Map()
  /** The session records that the groups store, keyed by a description of each record. */
  readonly sessionRecords: Map<string, SessionId> = new Map()
  readonly openSessions: Set<SessionId> = new Set()
  /** Sessions whose multi-step close across the groups has begun but not finished. */
  readonly closingSessions: Set<SessionId> = new Set()
  /** The number of transactions that each group has committed. */
  readonly commitCounts: Map<GroupId, number> = new Map()
  readonly #copiesByUnit = new Map<string, Map<GroupId, CopyRecord>>()
  readonly #offsetByGroup = new Map<GroupId, number>()
  readonly #commitsBySession = new Map<SessionId, Map<number, Commit>>()
  readonly #generationBySession = new Map<SessionId, number>()
  #index = 0

  /** The index of the last commit. */
  get index(): number {
    return this.#index
  }

  /** For each movable subtree, each group's record of its own copy. During a move, two groups have one. */
  get copies(): ReadonlyMap<string, ReadonlyMap<GroupId, CopyRecord>> {
    return this.#copiesByUnit
  }

  /** The state of a group's copy of a movable subtree. A subtree without a record is active in the root group. */
  stateOf(unit: string, group: GroupId): CopyRecord['state'] | undefined {
    return this.#copiesByUnit.get(unit)?.get(group)?.state ?? (group === 0 ? 'active' : undefined)
  }

  ownerOf(unit: string | undefined): GroupId {
    return unit === undefined ? 0 : (this.unitRecords.get(unit)?.group ?? 0)
  }

  generationOf(session: SessionId): number {
    return this.#generationBySession.get(session) ?? 0
  }

  /** Describes a subtree move, a session close or a change of replicas that is in progress. */
  unfinishedWork(): string | undefined {
    for (const [unit, { move }] of this.unitRecords)
      if (move !== undefined) return `the move of ${unit} is not finished: ${JSON.stringify(move)}`
    for (const session of this.closingSessions)
      return `the close of session ${formatSessionId(session)} is not finished`
    for (const [unit, copies] of this.#copiesByUnit)
      for (const [group, { state }] of copies) {
        const owner = this.ownerOf(unit)
        if (owner === group ? state !== 'active' : group !== 0 || state !== 'released')
          return `group ${group} has a ${state} copy of ${unit}, which belongs to group ${owner}`
      }
    for (const { id, change } of this.groupRecords.values())
      if (change !== undefined) return `group ${id} is changing replicas: ${JSON.stringify(change)}`
    return undefined
  }

  /** Describes a session that is open although it is not one of those given, or a record of a session that has ended. */
  leftoverSession(live: readonly SessionId[] = []): string | undefined {
    for (const session of this.openSessions)
      if (!live.includes(session)) return `session ${formatSessionId(session)} is open`
    for (const [record, session] of this.sessionRecords)
      if (!this.openSessions.has(session)) return `the record of ${record} remains`
    return undefined
  }

  /** The transaction in which a request took effect. */
  commitOf(session: SessionId, xid: number): Commit | undefined {
    return this.#commitsBySession.get(session)?.get(xid)
  }

  /** Describes the next commit. Checkers see it before {@link apply} changes the state. */
  describe(group: GroupId, txn: Txn): Commit {
    const { header, body } = txn
    const control = body.type === OpCode.partition ? controlEffectsOf(body) : undefined
    const closed = body.type === OpCode.closeSession ? header.clientId : control?.cleanUp
    const writes =
      closed === undefined
        ? effectiveBodies(txn).filter((each) => isNodeWrite(each))
        : this.#deletesOf(closed, group)
    const isCleaner = body.type === OpCode.deleteContainer
    return {
      group,
      header,
      index: this.#index + 1,
      statZxid: header.zxid + (control?.zxidOffset ?? this.#offsetByGroup.get(group) ?? 0),
      writes,
      cause: closed === undefined ? (isCleaner ? 'cleaner' : 'request') : 'close',
      control,
    }
  }

  /** The visible deletes of the session's ephemerals in this group. Those in subtrees that the group does not serve are omitted. */
  #deletesOf(session: SessionId, group: GroupId): readonly NodeWrite[] {
    const isVisible = (unit: string | undefined): boolean =>
      unit === undefined ? group === 0 : isServed(this.stateOf(unit, group))
    return this.tree
      .ephemeralsOf(session)
      .filter((path) => isVisible(unitOf(path)))
      .map((path) => ({ type: OpCode.delete, path }))
  }

  /** @returns why the commit is impossible in the combined tree */
  apply(commit: Commit): string | undefined {
    const { header, writes, control, group } = commit
    this.#index = commit.index
    this.commitCounts.set(group, (this.commitCounts.get(group) ?? 0) + 1)
    if (group === 0 && header.type === OpCode.createSession) this.openSessions.add(header.clientId)
    if (group === 0 && header.type === OpCode.closeSession) {
      this.openSessions.delete(header.clientId)
      this.closingSessions.delete(header.clientId)
    }
    if (group === 0 && header.type === OpCode.reconfig) this.tree.reconfigured(commit.index)
    if (control !== undefined) this.#applyControl(group, control)
    if (commit.cause === 'request' && writes.length > 0) {
      const commits = this.#commitsBySession.get(header.clientId) ?? new Map<number, Commit>()
      this.#commitsBySession.set(header.clientId, commits.set(header.cxid, commit))
    }
    for (const write of writes) {
      const problem = this.tree.apply(write, commit)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #applyControl(group: GroupId, control: ControlEffects): void {
    this.#offsetByGroup.set(group, control.zxidOffset)
    for (const [session, record] of control.sessions) {
      const description = `session ${formatSessionId(session)} in group ${group}`
      put(this.sessionRecords, description, record && session)
      if (group === 0) put(this.#generationBySession, session, record?.generation)
      if (record?.closingAt !== undefined) this.closingSessions.add(session)
    }
    for (const [id, record] of control.groups) put(this.groupRecords, id, record)
    for (const [unit, record] of control.units) put(this.unitRecords, unit, record)
    for (const [unit, record] of control.copies) {
      const copies = this.#copiesByUnit.get(unit) ?? new Map<GroupId, CopyRecord>()
      this.#copiesByUnit.set(unit, copies)
      put(copies, group, record)
    }
  }
}

function put<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | undefined): void {
  if (value === undefined) map.delete(key)
  else map.set(key, value)
}

function isNodeWrite(body: TxnBody): body is NodeWrite {
  return 'path' in body && !body.path.startsWith('/zookeeper')
}
