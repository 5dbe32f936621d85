/** What a group's leader asks the preparer to log as a partition transaction. */
import { countPageEntries, type PartitionTxn } from '@quorate/protocol/txn/partition-txn'
import type { SessionId } from '@quorate/protocol/txn/zxid'

export interface PartitionChange {
  /** Changes to the group's partitioning metadata, as JSON values. `undefined` deletes the key. */
  readonly changes?: Iterable<readonly [key: string, value: unknown]> | undefined
  /** A batch of nodes to import into the subtree at path `unit`. No watch fires. No client may be writing to that subtree. */
  readonly page?: { readonly unit: string; readonly bytes: Uint8Array } | undefined
  /** Deletes a batch of nodes below `unit`, firing no watch. The last batch deletes `unit` too, or with `keepsTop` only its data. */
  readonly purge?:
    | { readonly unit: string; readonly keepsTop: boolean; readonly countMax?: number | undefined }
    | undefined
  /** Deletes the session's ephemerals as the end of a session does, with events. */
  readonly cleanUp?: SessionId | undefined
  /** The new offset from log zxids to the zxids that clients see. It applies to this transaction too, and never decreases. */
  readonly zxidOffset?: number | undefined
  /** A JSON value: the body of the reply, as a string, and `ControlView.lastResult`. */
  readonly result?: unknown
}

const purgeCountDefault = 2_000

/** @throws JuteError when the page is malformed */
export function partitionTxnOf(change: PartitionChange, zxidOffset: number): PartitionTxn {
  const { page, purge } = change
  if (page !== undefined) countPageEntries(page.bytes)
  return {
    changes: Array.from(change.changes ?? [], ([key, value]) => ({
      key,
      json: value === undefined ? null : JSON.stringify(value),
    })),
    zxidOffset: Math.max(zxidOffset, change.zxidOffset ?? 0),
    cleanUp: change.cleanUp ?? (0n as SessionId),
    unit: page?.unit ?? purge?.unit ?? '',
    page: page?.bytes ?? null,
    purgeCount: purge === undefined ? 0 : (purge.countMax ?? purgeCountDefault),
    keepsTop: purge?.keepsTop ?? false,
    result: JSON.stringify(change.result ?? null),
  }
}
