/**
 * The files of a server that joins, in its locked `dataDir`:
 *
 *     identity.json   its UUID, state, registry ID and server ID; the format version also covers `membership`
 *     membership      the committed configuration, with its version
 *     myid            the server ID, for tools
 *     session-secret.json   see `secrets/stored-secret.ts`
 *     peer-proof.json       see `proof-file.ts`
 *     second-ensemble       see `second-ensemble.ts`
 *     admin-password        see `secrets/administrator.ts`
 *     retired/        `version-2`, `groups` and the rest of the history of the last member that this directory belonged to; also in `dataLogDir`
 */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { EnrolmentPorts, IdentityStore } from '@quorate/cluster/join/enrolment'
import { formatIdentity, parseIdentity, type ServerIdentity } from '@quorate/cluster/join/identity'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import { decodeConfigText } from '@quorate/config/sources/config-text'
import {
  formatNextFile,
  nextFilePath,
  parseNextFile,
} from '@quorate/config/membership/dynamic-file'
import { identityFileName, membershipFileName } from '@quorate/config/membership/membership-files'
import { hasDatabase } from '@quorate/config/storage/directories'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { groupsDirectory } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { ledgerEntries, moveAside } from '@quorate/log/directory/ledger-aside'
import { makeDurableDirectory } from '../disk/durable-directory.ts'
import { blockingDisk } from '../disk/node-disk.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { blockingConfigurationDisk as disk } from '../membership-store/configuration-disk.ts'
import { type Directories, logMarkerPath } from '../storage/log-marker.ts'
import { adoptRestoredData, restoredZxidOf } from '../storage/restored-data.ts'

export class JoinDirectory implements IdentityStore {
  readonly #directories: readonly string[]
  readonly #places: Directories
  readonly #identityFile: string
  readonly #membershipFile: string

  constructor({ dataDir, dataLogDir }: Directories) {
    this.#directories = [...new Set([dataDir, dataLogDir])]
    this.#places = { dataDir, dataLogDir }
    this.#identityFile = join(dataDir, identityFileName)
    this.#membershipFile = join(dataDir, membershipFileName)
  }

  readIdentity(): ServerIdentity | undefined {
    const bytes = disk.read(this.#identityFile)
    return bytes && parseIdentity(decodeConfigText(bytes), this.#identityFile)
  }

  /**
   * Undefined unless the server has yet to join, and `quorate restore` has filled its directories.
   * @throws ServerError RESTORE_UNFINISHED
   */
  restoredData({ consensus: engine, clusterId }: EnsembleConfig): EnrolmentPorts['restoredData'] {
    if ((this.readIdentity()?.state ?? 'joining') !== 'joining') return undefined
    const { dataDir } = this.#places
    const files = blockingDisk()
    const zxid = restoredZxidOf(files, this.#places)
    if (zxid === undefined) return undefined
    return { adopt: () => adoptRestoredData(files, dataDir, { zxid, engine, clusterId }) }
  }

  /**
   * Joining would replace whatever data the directories hold.
   * @throws ServerError JOIN_FOREIGN_DATA if they hold data that no server that joined has written
   */
  checkNoForeignData(): void {
    const { state = 'joining' } = this.readIdentity() ?? {}
    const directory = state === 'joining' ? this.#directories.find(hasDatabase) : undefined
    if (directory === undefined) return
    throw new ServerError(
      'JOIN_FOREIGN_DATA',
      ExitCode.dataDirectory,
      `${versionDirectory(directory)} holds data that this server did not get by joining or bootstrapping. Start the server with the configuration that the data belongs to, or use an empty directory.`,
    )
  }

  writeIdentity(identity: ServerIdentity): void {
    disk.replace(this.#identityFile, Buffer.from(formatIdentity(identity)), rethrow)
  }

  /** Undoes the start of a join that has failed. A disk error is ignored, because the caller reports why the join failed. */
  removeIdentity(): void {
    disk.remove(this.#identityFile, () => {})
  }

  readMembership(): Membership {
    const path = this.#membershipFile
    const bytes = disk.read(path)
    if (bytes === undefined) throw new Error(`${path} is missing. Copy it from another member`)
    return parseNextFile({ path, text: decodeConfigText(bytes), isMultiAddressEnabled: true })
  }

  writeMembership(serverId: number, membership: Membership): void {
    disk.remove(nextFilePath(this.#membershipFile), rethrow)
    disk.replace(this.#membershipFile, Buffer.from(formatNextFile(membership)), rethrow)
    disk.replace(join(this.#places.dataDir, 'myid'), Buffer.from(`${serverId}\n`), rethrow)
  }

  lacksData(): boolean {
    if (this.#directories.some(hasDatabase)) return false
    // An interrupted restore has moved the old files away. That is not data loss, and is reported when the data is opened.
    const files = versionDirectory(this.#places.dataDir)
    return !existsSync(files) || !readdirSync(files).some((name) => name.startsWith('restore.'))
  }

  setDataAside(): void {
    for (const directory of this.#directories) {
      const files = versionDirectory(directory)
      if (!existsSync(files) || readdirSync(files).length === 0) continue
      moveToRetired(directory, 'version-2')
      // Recreate `version-2`: with datadir.autocreate=false, the next start requires it.
      makeDurableDirectory(files)
    }
    for (const directory of this.#directories)
      if (existsSync(groupsDirectory(directory))) moveToRetired(directory, 'groups')
    for (const { root, names } of ledgerEntries(blockingDisk(), this.#places))
      for (const name of names) moveToRetired(root, name)
    for (const path of [logMarkerPath(this.#places.dataDir), join(this.#places.dataDir, 'myid')])
      disk.remove(path, rethrow)
  }
}

/** Durably moves a subdirectory into `retired/`, where it replaces that of an earlier member. */
function moveToRetired(from: string, name: string): void {
  rmSync(join(from, 'retired', name), { recursive: true, force: true })
  moveAside(blockingDisk(), { from, names: [name] }, join(from, 'retired'))
}
