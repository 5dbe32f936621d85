/**
 * The membership of a running server, stored beside zoo.cfg in the same way as in Apache ZooKeeper.
 *
 * 1. zoo.cfg names the file of the active configuration. Before the first reconfiguration, it contains the server lines itself.
 * 2. `zoo.cfg.dynamic.next` exists if a newer configuration has been proposed. It is ignored unless it is newer than the active one.
 * 3. Activation has three steps, each durable before the next: write the new file, point zoo.cfg at it, remove the proposed file. After a
 *    crash between steps, either the old configuration is active and the new one proposed, or the new one is active.
 * 4. A change takes effect in memory at once. The files are written in the same order, through {@link FileMembershipStore.writes}.
 *
 * A failed write is logged and the change stays in effect. Its transaction is in the log, and is replayed after a restart.
 */
import {
  dynamicFilePath,
  formatDynamicFile,
  formatNextFile,
  type MembershipText,
  nextFilePath,
  parseDynamicFile,
  parseNextFile,
} from '@quorate/config/membership/dynamic-file'
import type { MembershipFiles } from '@quorate/config/membership/membership-files'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { decodeConfigText, editConfigBytes } from '@quorate/config/sources/config-text'
import { editZooCfg } from '@quorate/config/sources/zoo-cfg-edit'
import { dynamicFileOf } from '@quorate/config/storage/path-readings'
import { absolutePath } from '@quorate/config/storage/paths'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { Done } from '@quorate/log/disk/disk'
import { inSteps, type Step, StepQueue } from '@quorate/log/disk/steps'
import { describeDiskError, isDiskFull } from '../disk/disk-full.ts'
import type { LogLine } from '../logging/server-log.ts'
import { type ConfigurationDisk, blockingConfigurationDisk } from './configuration-disk.ts'

type Report = (line: LogLine) => void

export class FileMembershipStore implements MembershipStore {
  /** The pending file writes. */
  readonly writes: StepQueue = new StepQueue()
  readonly #files: MembershipFiles
  /** Undefined if the membership is not persisted. */
  readonly #configFile: string | undefined
  readonly #report: Report
  readonly #disk: ConfigurationDisk
  #committed: Membership
  #lastSeen: Membership
  /** The active configuration on disk, which may be older than the one in memory. */
  #written: Membership

  /**
   * Reads the active and the proposed configuration. Backs up a zoo.cfg that contains the server lines, since it will be rewritten.
   *
   * @throws ConfigError if the files have changed since the configuration was read and are no longer readable
   */
  static open(
    files: MembershipFiles,
    report: (line: LogLine) => void,
    disk: ConfigurationDisk = blockingConfigurationDisk,
  ): FileMembershipStore {
    const store = new FileMembershipStore(files, report, disk)
    store.#load()
    return store
  }

  private constructor(files: MembershipFiles, report: Report, disk: ConfigurationDisk) {
    this.#files = files
    this.#configFile = files.areKept ? files.configFile : undefined
    this.#report = report
    this.#disk = disk
    this.#committed = files.found
    this.#lastSeen = files.found
    this.#written = files.found
  }

  get committed(): Membership {
    return this.#committed
  }

  get lastSeen(): Membership {
    return this.#lastSeen
  }

  setCommitted(membership: Membership): void {
    this.#committed = membership
    const configFile = this.#configFile
    if (configFile === undefined) return
    const isLast = this.#lastSeen.version <= membership.version
    this.#attempt('the active configuration', (done) =>
      this.#writeCommitted(configFile, membership, isLast, done),
    )
  }

  setLastSeen(membership: Membership): void {
    const isNew = membership.text !== this.#lastSeen.text
    this.#lastSeen = membership
    const configFile = this.#configFile
    if (!isNew || configFile === undefined) return
    const path = nextFilePath(configFile)
    const isProposed = membership.version > this.#committed.version
    this.#attempt('the proposed configuration', (done) => {
      if (isProposed) this.#disk.replace(path, Buffer.from(formatNextFile(membership)), done)
      else this.#disk.remove(path, done)
    })
  }

  #load(): void {
    const configFile = this.#configFile
    if (configFile === undefined) return
    const bytes = this.#disk.read(configFile)
    if (bytes === undefined) throw unreadable(configFile)
    if (this.#files.isSingleFile === true)
      return this.#loaded(configFile, parseNextFile(this.#membershipText(configFile, bytes)))
    const dynamicFile = dynamicFileOf(bytes, configFile)
    if (dynamicFile === undefined) {
      this.#attempt('a backup of the configuration', (done) =>
        this.#disk.replace(`${configFile}.bak`, bytes, done),
      )
      return
    }
    const dynamicBytes = this.#disk.read(absolutePath(dynamicFile, this.#files.workingDirectory))
    if (dynamicBytes === undefined) throw unreadable(dynamicFile)
    this.#loaded(configFile, parseDynamicFile(this.#membershipText(dynamicFile, dynamicBytes)))
  }

  #loaded(configFile: string, committed: Membership): void {
    this.#committed = committed
    this.#lastSeen = committed
    this.#written = committed
    this.#loadNext(nextFilePath(configFile))
  }

  #loadNext(path: string): void {
    const bytes = this.#disk.read(path)
    if (bytes === undefined) return
    try {
      const next = parseNextFile(this.#membershipText(path, bytes))
      if (next.version > this.#committed.version) this.#lastSeen = next
      else this.#attempt('the proposed configuration', (done) => this.#disk.remove(path, done))
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      this.#report({
        level: 'warn',
        code: 'MEMBERSHIP_UNREADABLE',
        message: `Cannot read the last proposed configuration, so it is taken from the transaction log: ${error.message}`,
      })
    }
  }

  #membershipText(path: string, bytes: Uint8Array): MembershipText {
    const { isMultiAddressEnabled } = this.#files
    return { path, text: decodeConfigText(bytes), isMultiAddressEnabled }
  }

  /** @param isLast whether no newer configuration had been proposed when this one became active */
  #writeCommitted(configFile: string, membership: Membership, isLast: boolean, done: Done): void {
    if (membership.text === this.#written.text) return done()
    const disk = this.#disk
    const dynamicFile = dynamicFilePath(configFile, membership.version)
    const writes: readonly Step[] =
      this.#files.isSingleFile === true
        ? [(next) => disk.replace(configFile, Buffer.from(formatNextFile(membership)), next)]
        : [
            (next) => disk.replace(dynamicFile, Buffer.from(formatDynamicFile(membership)), next),
            (next) => disk.replace(configFile, this.#zooCfgFor(configFile, membership), next),
          ]
    inSteps(
      [
        ...writes,
        (next) => {
          this.#written = membership
          if (isLast) disk.remove(nextFilePath(configFile), next)
          else next()
        },
      ],
      done,
    )
  }

  #zooCfgFor(configFile: string, membership: Membership): Uint8Array {
    const zooCfg = this.#disk.read(configFile)
    if (zooCfg === undefined) throw unreadable(configFile)
    const { serverId } = this.#files
    const member = membership.memberById.get(serverId)
    const memberBefore = this.#written.memberById.get(serverId)
    const edit = {
      dynamicFile: dynamicFilePath(configFile, membership.version),
      client: {
        isErased: member?.clientAddress !== undefined,
        restored: memberBefore?.clientAddress,
      },
      secureClient: {
        isErased: member?.secureClientAddress !== undefined,
        restored: memberBefore?.secureClientAddress,
      },
    }
    return editConfigBytes(zooCfg, (text) => editZooCfg(text, edit))
  }

  #attempt(what: string, write: Step): void {
    this.writes.add(write, (error) => {
      if (error === undefined) return
      const remedy = isDiskFull(error)
        ? `Free some space on the disk of ${this.#configFile}`
        : `Make ${this.#configFile} and its directory writable for the server`
      const reason = describeDiskError(error)
      this.#report({
        level: 'error',
        code: 'MEMBERSHIP_NOT_WRITTEN',
        message: `Cannot write ${what}: ${reason}. The server continues with the configuration in memory. ${remedy}.`,
        fields: { reason },
      })
    })
  }
}

function unreadable(path: string): ConfigError {
  return new ConfigError(
    'CONFIG_UNREADABLE',
    `${path} was removed after the configuration was read. Restore the file.`,
  )
}
