/** What a partition transaction changes in a group's replicated metadata about subtrees, sessions and other groups. */
import type { CopyRecord, GroupId, GroupRecord, UnitRecord } from '@quorate/partition/model/records'
import type { PartitionTxn } from '@quorate/protocol/txn/partition-txn'
import type { SessionId } from '@quorate/protocol/txn/zxid'

/** A session's record in the root group, or the record that allows the session to write in a data group. */
interface SessionEntry {
  readonly closingAt?: number
  readonly isCloseRequested?: boolean
  readonly generation: number
}

/** An undefined value deletes the record. */
type Entries<Key, Value> = readonly (readonly [Key, Value | undefined])[]

export interface ControlEffects {
  readonly zxidOffset: number
  /** The session whose ephemerals the transaction deletes. */
  readonly cleanUp: SessionId | undefined
  readonly groups: Entries<GroupId, GroupRecord>
  readonly units: Entries<string, UnitRecord>
  readonly copies: Entries<string, CopyRecord>
  readonly sessions: Entries<SessionId, SessionEntry>
}

export function controlEffectsOf({ changes, zxidOffset, cleanUp }: PartitionTxn): ControlEffects {
  function entries<Key, Value>(kind: RegExp, keyOf: (text: string) => Key): Entries<Key, Value> {
    return changes
      .filter(({ key }) => kind.test(key))
      .map(({ key, json }) => [
        keyOf(key.replace(kind, '')),
        json === null ? undefined : (JSON.parse(json) as Value),
      ])
  }
  return {
    zxidOffset,
    cleanUp: cleanUp === 0n ? undefined : cleanUp,
    groups: entries(/^group[:/]/, Number),
    units: entries(/^unit[:/]/, String),
    copies: entries(/^copy[:/]/, String),
    sessions: entries(/^(?:session|attachment)[:/]/, (text) => BigInt(text) as SessionId),
  }
}
