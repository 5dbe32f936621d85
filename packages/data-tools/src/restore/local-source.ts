import type { Messages } from '../reporting.ts'

export type BackupPart = 'manifests' | 'snapshot' | 'logs'

/** The input of a restore, under paths that can be read more than once. Its messages use the names that the operator gave. */
export interface LocalSource extends Messages {
  readonly backup: string
  readonly logs: readonly string[]
  /** Call it before reading that part of a folder: the copy of a bucket starts with only the manifests below `backup`. */
  readonly fetch: (folder: string, part: BackupPart) => Promise<void>
}

export type SourcePorts = Omit<LocalSource, 'backup' | 'logs'>
