/**
 * The commands on sessions, in the root group and in data groups.
 *
 * 1. A session's groups are fixed once it is closing, and all its tickets are below its `closingAt`.
 * 2. A data group keeps no record of a closed session. Its ticket floor refuses the session's late attachments instead.
 * 3. No ephemeral is deleted from a frozen or sealed copy.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { SessionKey } from '../../model/commands.ts'
import type { CopyRecord, GroupId, SessionRecord } from '../../model/records.ts'
import {
  attachmentKey,
  copyKey,
  groupKey,
  sessionIdOfKey,
  sessionKey,
  ticketFloorKey,
} from '../control-keys.ts'
import { type Deciders, type Draft, Refused, type TermState } from './draft.ts'

/** Above this many ephemerals, it is cheaper to look for a frozen copy first. */
const visitedEphemeralsMax = 1_000

export const newSession: SessionRecord = { generation: 0, groups: [] }

export const rootSessionCommands: Deciders<
  'resumeSession' | 'recordAttachment' | 'beginClose' | 'finishClose'
> = {
  resumeSession(draft, { session }) {
    const record = openRecord(draft, session)
    if (record === undefined) return closed(session)
    const next = { generation: record.generation + 1, groups: existingGroups(draft.term, record) }
    setSession(draft, session, next)
    return { ...next, ticket: draft.zxid }
  },

  recordAttachment(draft, { session, generation, group }) {
    const record = openRecord(draft, session)
    if (record === undefined) return closed(session)
    if (record.generation !== generation) return moved(session)
    if (draft.get(groupKey(group)) === undefined)
      return new Refused('stale', `Group ${group} has been removed.`)
    addGroup(draft, session, group)
    return { ticket: draft.zxid }
  },

  beginClose(draft, { session, generation }) {
    const record = draft.get(sessionKey(session)) ?? newSession
    if (record.closingAt === undefined) {
      if (!draft.term.leader.hasSession(sessionIdOfKey(session))) return closed(session)
      if (record.generation !== generation) return moved(session)
      setSession(draft, session, { ...record, closingAt: draft.zxid, isCloseRequested: true })
    }
    return { groups: existingGroups(draft.term, record), closingAt: record.closingAt ?? draft.zxid }
  },

  /** {@link endIfReady} has run just before. */
  finishClose(draft, { session }) {
    const id = sessionIdOfKey(session)
    const isClosing = draft.get(sessionKey(session))?.closingAt !== undefined
    if (!isClosing && draft.term.leader.hasSession(id))
      return new Refused('invalid', `Session ${session} is not closing.`)
    if (isClosing && ownsFrozenEphemeral(draft.term, id)) return moving(session)
    draft.delete(sessionKey(session))
    return {}
  },
}

export const attachmentCommands: Deciders<'attach' | 'block' | 'cleanUp'> = {
  attach(draft, { session, generation, ticket }) {
    const record = draft.get(attachmentKey(session))
    if (record === undefined && ticket <= (draft.get(ticketFloorKey) ?? 0))
      return new Refused('stale', `The ticket of session ${session} is too old.`)
    if (record?.isBlocked === true) return closed(session)
    if (record !== undefined && record.generation > generation) return moved(session)
    if (record?.generation !== generation) draft.set(attachmentKey(session), { generation })
    return {}
  },

  block(draft, { session, closingAt }) {
    const record = draft.get(attachmentKey(session))
    if (record === undefined) draft.raise(ticketFloorKey, closingAt)
    else draft.set(attachmentKey(session), { ...record, isBlocked: true })
    return {}
  },

  cleanUp(draft, { session, closingAt }) {
    const id = sessionIdOfKey(session)
    if (ownsFrozenEphemeral(draft.term, id)) return moving(session)
    draft.effects = { cleanUp: id }
    draft.raise(ticketFloorKey, closingAt)
    draft.delete(attachmentKey(session))
    return {}
  },
}

/** Proposes the closeSession transaction that precedes a successful `finishClose`. */
export function endIfReady(term: TermState, session: SessionKey): void {
  const { leader, table } = term
  const id = sessionIdOfKey(session)
  if (table.get(sessionKey(session))?.closingAt === undefined || ownsFrozenEphemeral(term, id))
    return
  if (leader.hasSession(id) || leader.preparer.futureEphemerals(id).length > 0)
    leader.closeSession(id)
}

export function markClosing(draft: Draft, session: SessionKey): void {
  const record = draft.get(sessionKey(session)) ?? newSession
  if (record.closingAt === undefined)
    setSession(draft, session, { ...record, closingAt: draft.zxid })
}

export function addGroup(draft: Draft, session: SessionKey, group: GroupId): void {
  const record = draft.get(sessionKey(session)) ?? newSession
  if (record.groups.includes(group)) return
  const groups = [...existingGroups(draft.term, record), group]
  setSession(draft, session, { ...record, groups })
}

/** Undefined if the session is closing or gone. */
export function openRecord(draft: Draft, session: SessionKey): SessionRecord | undefined {
  const record = draft.get(sessionKey(session)) ?? newSession
  const isLive = draft.term.leader.hasSession(sessionIdOfKey(session))
  return isLive && record.closingAt === undefined ? record : undefined
}

export function existingGroups({ table }: TermState, record: SessionRecord): GroupId[] {
  return record.groups.filter((id) => table.get(groupKey(id)) !== undefined)
}

/** Whether the session owns an ephemeral in a frozen or sealed copy. */
export function ownsFrozenEphemeral(term: TermState, id: SessionId): boolean {
  const isLarge = term.leader.tree.znodes.ephemeralCountOf(id) > visitedEphemeralsMax
  if (isLarge && !Array.from(term.table.values(copyKey(''))).some(isFrozen)) return false
  return term.leader.preparer.futureEphemerals(id).some((path) => {
    threadHooks.progressed()
    const unit = term.patterns.unitOf(utf8Decode(path, 0, path.length))
    return unit !== undefined && isFrozen(term.table.get(copyKey(unit)))
  })
}

function isFrozen(copy: CopyRecord | undefined): boolean {
  return copy?.state === 'frozen' || copy?.state === 'sealed'
}

function setSession(draft: Draft, session: SessionKey, next: SessionRecord): void {
  const { closingAt, generation } = draft.get(sessionKey(session)) ?? newSession
  assertInvariant(closingAt === undefined, "a closing session's record does not change", session)
  assertInvariant(next.generation >= generation, "a session's generation never falls", session)
  draft.set(sessionKey(session), next)
}

function closed(session: SessionKey): Refused {
  return new Refused('closed', `Session ${session} is closing or has ended.`)
}

function moved(session: SessionKey): Refused {
  return new Refused('moved', `Session ${session} has reconnected.`)
}

function moving(session: SessionKey): Refused {
  return new Refused('busy', `Session ${session} owns an ephemeral node in a unit that is moving.`)
}
