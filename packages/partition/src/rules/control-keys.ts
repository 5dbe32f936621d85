/**
 * The keys of the control table. They are part of the stored format.
 *
 *     root group    layout                    Layout
 *                   group/<id>                GroupRecord
 *                   unit/<path>               UnitRecord
 *                   session/<session>         SessionRecord
 *                   checkpoint/<slot>         Checkpoint; `checkpoints` counts those ever logged
 *                   decisions                 Decision[]
 *     every group   copy/<path>               CopyRecord
 *                   writesStopped             true between `quorate partitions merge` and the restore
 *     data groups   attachment/<session>      AttachmentRecord
 *                   ticketFloor               the latest `closingAt` of a session that has no record here
 *                   attemptFloor              the latest attempt of a copy that has no record here
 */
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { Attempt, SessionKey } from '../model/commands.ts'
import type {
  AttachmentRecord,
  Checkpoint,
  CopyRecord,
  Decision,
  GroupId,
  GroupRecord,
  Layout,
  SessionRecord,
  UnitRecord,
} from '../model/records.ts'

/** A key that carries the type of its value. */
export type Key<Value> = string & { readonly valueType?: Value }

export const groupPrefix = 'group/'
export const unitPrefix = 'unit/'
export const sessionPrefix = 'session/'
export const checkpointPrefix = 'checkpoint/'
export const copyPrefix = 'copy/'

export const layoutKey: Key<Layout> = 'layout'
export const checkpointCountKey: Key<number> = 'checkpoints'
export const decisionsKey: Key<readonly Decision[]> = 'decisions'
export const writesStoppedKey: Key<true> = 'writesStopped'
export const ticketFloorKey: Key<Zxid> = 'ticketFloor'
export const attemptFloorKey: Key<Zxid> = 'attemptFloor'

export const checkpointsKept = 128

export function groupKey(id: GroupId): Key<GroupRecord> {
  return `${groupPrefix}${id}`
}

export function unitKey(unit: string): Key<UnitRecord> {
  return unitPrefix + unit
}

export function sessionKey(session: SessionKey): Key<SessionRecord> {
  return sessionPrefix + session
}

/** @param ordinal counts all checkpoints from 0 */
export function checkpointKey(ordinal: number): Key<Checkpoint> {
  return `${checkpointPrefix}${ordinal % checkpointsKept}`
}

export function copyKey(unit: string): Key<CopyRecord> {
  return copyPrefix + unit
}

export function attachmentKey(session: SessionKey): Key<AttachmentRecord> {
  return `attachment/${session}`
}

/** Undefined for any other key. */
export function unitOfCopyKey(key: string): string | undefined {
  return key.startsWith(copyPrefix) ? key.slice(copyPrefix.length) : undefined
}

export function isSessionKey(text: string): boolean {
  return /^0x[0-9a-f]{1,16}$/.test(text)
}

export function sessionIdOfKey(session: SessionKey): SessionId {
  return BigInt(session) as SessionId
}

/** The applied value. */
export function stored<Value>(tree: Tree, key: Key<Value>): Value | undefined {
  return tree.control.get(key) as Value | undefined
}

export function copyOf(tree: Tree, unit: string): CopyRecord | undefined {
  return stored(tree, copyKey(unit))
}

/** The answer to the query of the same name. */
export function incomingCopies(tree: Tree): Attempt[] {
  const copies: Attempt[] = []
  for (const [key, value] of tree.control.entries(copyPrefix)) {
    const { state, attempt, destination, isPurged } = value as CopyRecord
    const isAbandoned = state === 'released' && destination === undefined && isPurged !== true
    if (state === 'staged' || state === 'sealed' || isAbandoned)
      copies.push({ unit: key.slice(copyPrefix.length), attempt })
  }
  return copies
}
