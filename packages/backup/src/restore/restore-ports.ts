/** The input and the result of a restore's decisions, and what they need from the command that runs them. */
import type { BackupState } from '@quorate/log/backup/backup-state'
import type { BackupSource } from '@quorate/log/backup/read-backup'
import type { ScratchTree } from '@quorate/log/backup/scratch-tree'
import type { SlicedLoad } from '@quorate/log/recovery/sliced-load'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export type BackupPart = 'manifests' | 'snapshot' | 'logs'

/** Without a limit, it is the latest state. */
export interface RestorePoint {
  readonly toZxid: Zxid | undefined
  readonly toTimeMs: number | undefined
}

export interface RestoreSource {
  readonly state: BackupState
  /** The highest zxid in the backup and the logs. */
  readonly sourceZxid: Zxid
  /** The folder of the scheduled backup, if the state comes from one. */
  readonly folder?: string
}

/** How the files are read. The disk blocks. */
export type RestoreFiles = Omit<BackupSource, 'path' | 'zxid'>

export interface RestorePorts {
  readonly files: RestoreFiles
  /** Call it before reading that part of a folder: the copy of a bucket starts with only the manifests below the named folder. */
  readonly fetch: (folder: string, part: BackupPart) => Promise<void>
  readonly say: (text: string) => void
  readonly warn: (text: string) => void
  /** Undefined loads the tree into memory. */
  readonly scratch: ScratchTree | undefined
  /** These two run the steps to their end with `runSettling`, and may show the progress. */
  readonly runLoad: (steps: SlicedLoad<BackupState>) => Promise<BackupState>
  readonly runReplay: <T>(steps: Generator<unknown, T, undefined>) => Promise<T>
}
