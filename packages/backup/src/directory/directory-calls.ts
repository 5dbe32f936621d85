/** How a server reaches its `BackupDirectory`, whose calls may block. */
import type { BackupDirectory } from './backup-directory.ts'

export class DirectoryError extends Error {
  override readonly name = 'DirectoryError'
}

export interface DirectoryCalls {
  readonly isBucket: boolean
  /** Calls start in order, and may overlap. Every call ends. @throws DirectoryError */
  call<Name extends keyof BackupDirectory>(
    name: Name,
    ...args: Parameters<BackupDirectory[Name]>
  ): Promise<Awaited<ReturnType<BackupDirectory[Name]>>>
  /** Fails the calls in progress, which may stop at any step. A later call works again. */
  close(): void
}
