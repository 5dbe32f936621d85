/** What the checkers see of backups and restores. Times are true wall-clock times, unless they come from a backup. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** An ensemble starts. The first one of a run is number 0, and each later one has been restored. */
export interface EnsembleStarted {
  readonly type: 'ensembleStarted'
  /** The time at which its virtual clock shows 0. */
  readonly startMs: number
  /** The marks in the state that it starts from. */
  readonly marks: ReadonlySet<string>
}

/** The wall clock of a server is now wrong by this much. */
export interface ClockStepped {
  readonly type: 'clockStepped'
  readonly errorMs: number
}

/** A server has deleted the manifest of a backup. */
export interface BackupRemoved {
  readonly type: 'backupRemoved'
  readonly path: string
  /** Whether its logs had been archived, so that it offered a time. */
  readonly offeredTime: boolean
  /** The other backups of its history that have a manifest and a snapshot. */
  readonly remainingCount: number
  readonly retainCount: number
}

/** A member reports that the backups can restore this time. */
export interface TimeOffered {
  readonly type: 'timeOffered'
  readonly server: string
  readonly timeMs: number
  /** Those of the history's backups. */
  readonly ranges: readonly (readonly [fromMs: number, untilMs: number])[]
  /** The ends that manifests had before retention deleted them, or an older manifest from another process replaced them. */
  readonly withdrawnMs: readonly number[]
}

export interface RestoreAttempt {
  /** The number of the ensemble whose backup was used, or else the one whose backup was meant. */
  readonly ensemble: number
  /** The operator's command. */
  readonly command: string
  /** Undefined for the latest state. */
  readonly toTimeMs: number | undefined
  /** Whether a fault has deleted a file of a backup that the restore has used, or could have chosen. */
  readonly isDamaged: boolean
}

export interface RestoreRefused extends RestoreAttempt {
  readonly type: 'restoreRefused'
  readonly code: string
  readonly message: string
  /** For each of the named histories, the number of its ensemble. */
  readonly ensembles: readonly number[]
}

export interface Restored extends RestoreAttempt {
  readonly type: 'restored'
  /** The latest time that the named backups of that history offer. */
  readonly offeredMs: number
  /** If the archive has caught up after the faults: the time at which they ended. */
  readonly calmSinceMs: number | undefined
  readonly marks: ReadonlySet<string>
  /** The state before it entered the new epoch, unless it has been merged from partitions. */
  readonly state: { readonly zxid: Zxid; readonly digest: string } | undefined
  readonly epoch: number
  /** The ensembles that have a backup in the directory. */
  readonly archivedEnsembles: ReadonlySet<number>
}

export type BackupObservation =
  | EnsembleStarted
  | ClockStepped
  | BackupRemoved
  | TimeOffered
  | RestoreRefused
  | Restored
