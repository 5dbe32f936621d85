import type { RestorePorts } from '@quorate/backup/restore/restore-ports'
import type { Messages } from '../reporting.ts'

/** The input of a restore, under paths that can be read more than once. Its messages use the names that the operator gave. */
export interface LocalSource extends Messages, Pick<RestorePorts, 'fetch'> {
  readonly backup: string
  readonly logs: readonly string[]
}

export type SourcePorts = Omit<LocalSource, 'backup' | 'logs'>
