/** What the checkers see of a replica's files and their volume. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FileView, RetentionSettings } from '../directory/file-view.ts'

/** The facts when the server last took its inventory, and so decided. */
export interface Survey {
  readonly freeBytes: number
  /** The files of all replicas on the volume. */
  readonly usedBytes: number
  readonly isPartitioned: boolean
  /** One more snapshot of each replica. */
  readonly copyBytes: number
  readonly isPurgeDue: boolean
  /** Whether the server expects its next snapshot to come too late. */
  readonly isCritical: boolean
  readonly hasOpenFinding: boolean
  /** The journal has values in the log from here on. */
  readonly lentZxid: Zxid
  /** The archive of the backups needs the log from here on. */
  readonly archivedZxid: Zxid
  /** The beginning of the journal, if it runs. */
  readonly journalZxid: Zxid | undefined
}

/** The manager is about to remove a file, or to move it to `undo-1`. */
export interface FileRemoved extends Survey {
  readonly type: 'fileRemoved'
  readonly server: string
  readonly file: FileView
  readonly isMoved: boolean
  /** The removal is only decided. A damaged snapshot may still prevent it, which would hide a wrong decision. */
  readonly isPlanned?: boolean
  /** The snapshot that the server has read back last. */
  readonly verifiedZxid: Zxid
  /** Oldest first, with `file`. */
  readonly files: readonly FileView[]
  readonly retention: RetentionSettings
  readonly isStored: boolean
  /** Whether a write has failed for lack of space. */
  readonly isStopped: boolean
  readonly isDamaged: boolean
  readonly isDisputed: boolean
  /** Whether a truncation or an installation is in flight. */
  readonly isChanging: boolean
  /** Whether a leader's data is replacing the files, or has just failed to fit. */
  readonly isCopying: boolean
  /** Whether a leader's data for one of the server's groups has just failed to fit, and that group could not free enough. */
  readonly isForOtherCopy?: boolean
  /** At the start of the process: the zxids of the tree, and of the last file for an undo. */
  readonly recoveredZxid: Zxid
  readonly undoZxid: Zxid
  /** The free space without which a removal gains nothing, and the most that the server has had, free or used. */
  readonly wantedBytes: number
  readonly spaceBytes: number
}

/** After the faults, a member does not serve from its disk, although it has a leader and its volume is large enough. */
export interface MemberAbsent {
  readonly type: 'memberAbsent'
  readonly server: string
  readonly durationMs: number
}

/** After a failed write, the server has removed all that it is willing to. */
export interface RoomSought extends Pick<
  FileRemoved,
  'server' | 'files' | 'retention' | 'isStored' | 'isCopying' | 'isDisputed'
> {
  readonly type: 'roomSought'
  /** What it should have freed in addition, if positive. */
  readonly lackBytes: number
}

/** The server distrusts its files, fetches a voter's ledger before it leads, or is asked for its own. */
export interface LedgerEvent {
  readonly type: 'ledgerDistrusted' | 'ledgerFetching' | 'ledgerRequested'
  readonly server: string
}

export type DirectoryObservation = FileRemoved | RoomSought | MemberAbsent | LedgerEvent
