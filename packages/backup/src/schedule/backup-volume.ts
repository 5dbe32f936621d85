/** Notices that the volume of the backups is gone. Its mount point would accept new backups, on a disk that is lost with the server. */
import { type DirectoryCalls, DirectoryError } from '../directory/directory-calls.ts'
import { nameOf, parentOf } from '../paths.ts'
import type { BackupPeers } from './backup-peers.ts'
import type { BackupRecord } from './backup-record.ts'
import type { BackupSettings } from './backup-status.ts'

export interface VolumeParts {
  readonly settings: BackupSettings
  readonly record: BackupRecord
  readonly peers: Pick<BackupPeers, 'reports'>
  readonly directory: Pick<DirectoryCalls, 'call' | 'isBucket'>
}

/** Unlike other failures, this one does not pass without an operator. */
export class VolumeError extends DirectoryError {}

export class BackupVolume {
  readonly #parts: VolumeParts
  #isLost = false
  #checkedChain: string | undefined

  constructor(parts: VolumeParts) {
    this.#parts = parts
  }

  /** The directory, if the last check has missed the backups that this member has seen in it. */
  get lostDirectory(): string | undefined {
    return this.#isLost ? this.#parts.settings.directory : undefined
  }

  /** Whether this member has yet to look for the chain. It must learn that the directory is shared before it takes over. */
  isUnchecked(chain: string): boolean {
    const { record, settings } = this.#parts
    return this.#checkedChain !== chain && record.folder !== `${settings.directory}/${chain}`
  }

  /** @throws DirectoryError unless the chain's folder exists or may be created */
  async check(chain: string): Promise<void> {
    const { record, settings, peers } = this.#parts
    const { directory, problem } = settings
    this.#checkedChain = chain
    if (problem !== undefined) throw new VolumeError(problem)
    // A bucket has no mount point, so new backups in an emptied one are as safe as the old ones were.
    if (this.#parts.directory.isBucket) return
    const names = await this.#parts.directory.call('list')
    const folder = `${directory}/${chain}`
    if (names.includes(chain)) record.folder = folder
    const seen = parentOf(record.folder ?? '') === directory ? record.folder : undefined
    this.#isLost = seen !== undefined && !names.includes(nameOf(seen))
    const isLostElsewhere = peers.reports.some(({ lostDirectory }) => lostDirectory === directory)
    if (seen === undefined ? isLostElsewhere : this.#isLost)
      throw new VolumeError(
        `The backups in ${directory} are gone. Mount their volume again. To continue without them, create the folder ${folder} as the server's user`,
      )
  }
}
