/**
 * One round of the background check: it reads what a restart would need, and replaces what is damaged.
 *
 * 1. A finding counts only if the replica serves, its ledger has the same revision, and no purge has passed the snapshot in question.
 * 2. Nothing is set aside before a durable snapshot or checkpoint covers it, so a crash at any point loses nothing.
 * 3. Older logs go with a damaged one, oldest first, because a gap at the end of an epoch may be undetectable. To the change journal,
 *    backups and learners, that looks like a purge.
 * 4. A log is replaced only if its directory takes the next file. Otherwise later records would still go to the lost one.
 */
import { access, constants } from 'node:fs/promises'
import { basename } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  type SnapshotFile,
} from '@quorate/log/disk/data-directories'
import { indexAt } from '@quorate/log/directory/inventory'
import { replyOf } from '@quorate/log/disk/background'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FileUpkeep } from '@quorate/replica/persistence/damage/file-upkeep'
import { readInBackground } from '../../disk/background-files.ts'
import type { LogSink } from '../../logging/server-log.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import type { SnapshotManager } from '../snapshot-manager.ts'
import type { CheckPacer } from './check-pacer.ts'
import type { Finding } from './finding.ts'
import { scanLog } from './log-scan.ts'
import { scanEngineFiles, scanMarker } from './small-files.ts'
import { scanSnapshot } from './snapshot-scan.ts'
import type { StoreScan } from './store-scan.ts'
import type { VerifiedFiles } from './verified-files.ts'

export interface RoundParts {
  readonly driver: ReplicaDriver
  readonly upkeep: FileUpkeep
  readonly snapshots: SnapshotManager
  readonly space: { hasOpenFinding: boolean }
  readonly log: LogSink
  readonly pacer: CheckPacer
  readonly verified: VerifiedFiles
  readonly signal: AbortSignal
  /** Undefined if the tree is in memory. */
  readonly store: StoreScan | undefined
  readonly fileChanged: (path: string) => void
  /** Creates the directories that have been deleted. @throws if nothing may be written there */
  readonly putDirectoriesBack: () => Promise<void>
  /** Whether files have vanished so recently that peers may not have reported the same yet. */
  readonly awaitsPeers: () => boolean
}

const pollIntervalMs = 20
/** A store keeps no more. */
const checkpointCountMax = 2

function hasPeer(status: EngineStatus | undefined): boolean {
  if (status === undefined) return false
  return status.state === 'following' || status.state === 'observing' || status.learners.length > 0
}

export class CheckRound {
  readonly #parts: RoundParts
  readonly #ledger: FileUpkeep['ledger']
  readonly #revision: number
  /** The ledger's `creationFailure` when the round began to save the tree. */
  #knownFailure: Error | undefined

  constructor(parts: RoundParts) {
    this.#parts = parts
    this.#ledger = parts.upkeep.ledger
    this.#revision = parts.upkeep.revision ?? -1
  }

  /** Whether the tree holds committed, undisputed state, and the files are still those of the round's start. */
  get isValid(): boolean {
    const { driver, upkeep, signal } = this.#parts
    const isInTerm = driver.isServing && driver.replica.state !== 'read-only'
    const isDisputed = driver.replica.inspection.disputeState !== undefined
    return isInTerm && !isDisputed && !signal.aborted && upkeep.revision === this.#revision
  }

  /** @returns whether a pass over all files has ended, and left no damage */
  async run(): Promise<boolean> {
    const { upkeep, pacer, store } = this.#parts
    this.#requireValid()
    await this.#parts.putDirectoriesBack()
    // The open log may be in a directory that has been moved away.
    if (upkeep.isUnsaved) this.#parts.driver.enter(() => this.#ledger.roll())
    const small = await scanEngineFiles(upkeep, pacer)
    const [base] = await this.#listSnapshots()
    const [inBase, inLog] =
      base === undefined ? [await this.#scanBase(base)] : await this.#scanLedger(base)
    const [marker] = await this.#listSnapshots()
    const isStoreRead = pacer.isStoreDue || (inBase ?? inLog) !== undefined
    const stored = isStoreRead ? await store?.next(marker?.zxid) : undefined
    const listed = await this.#listSnapshots()
    const isPurged = base !== undefined && !listed.some(({ name }) => name === base.name)
    const inCheckpoint = listed[0]?.name === marker?.name ? stored?.checkpoint : undefined
    const large = [...(isPurged ? [] : [inBase, inLog]), inCheckpoint].filter((one) => !!one)
    const findings = [...small, ...large, stored?.store].filter((one) => !!one)
    this.#requireValid()
    if (findings.length === 0)
      return !isPurged && (store === undefined || (isStoreRead && store.isComplete))

    this.#parts.space.hasOpenFinding = true
    this.#reportDamaged(findings)
    await this.#parts.putDirectoriesBack()
    for (const { file, text } of small)
      await replyOf((done) => upkeep.rewrite(this.#revision, file, Buffer.from(text), done))
    if (stored?.store !== undefined) await this.#replaceStore(stored.store, listed)
    else {
      const damaged = [inBase && base, inCheckpoint && marker].filter((one) => !!one)
      const isLogLost = base === undefined || (!isPurged && inLog !== undefined)
      await this.#setAside(large.length === 0 ? [] : await this.#supersede(damaged, isLogLost))
      this.#reportReplaced(findings)
      this.#parts.space.hasOpenFinding = false
    }
    return false
  }

  /** Ends the state of an earlier failure to create a file. @throws if a directory still takes none */
  async confirmWritable(): Promise<void> {
    const { upkeep } = this.#parts
    if (upkeep.creationFailure === undefined) return
    const { dataDirectory, logDirectory } = this.#ledger.backgroundFiles
    for (const directory of [dataDirectory, logDirectory]) await requireWritable(directory)
    upkeep.creationFailure = undefined
  }

  /** @returns the findings in the snapshot, and in the logs after it */
  async #scanLedger(base: SnapshotFile): Promise<readonly (Finding | undefined)[]> {
    const { driver, verified } = this.#parts
    const scan = async (): Promise<readonly (Finding | undefined)[]> => [
      await this.#scanBase(base),
      await this.#scanLog(base.zxid),
    ]
    // A server without peers cannot repair itself at its next start, so it never skips its files.
    if (!hasPeer(driver.replica.engineStatus())) return await scan()
    const position = `${this.#revision} ${this.#ledger.durableZxid}`
    const logs = await this.#listLogs()
    const paths = [base, ...logs.slice(indexAt(logs, base.zxid + 1))].map(({ path }) => path)
    return await verified.check(paths, position, scan)
  }

  async #scanBase(base: SnapshotFile | undefined): Promise<Finding | undefined> {
    const { pacer, store } = this.#parts
    if (base !== undefined) return await (store ? scanMarker : scanSnapshot)(base, pacer)
    return { file: this.#ledger.backgroundFiles.dataDirectory, reason: 'there is no snapshot' }
  }

  async #scanLog(after: Zxid): Promise<Finding | undefined> {
    const { durableZxid: upTo, backgroundFiles } = this.#ledger
    const { logDirectory: directory, expectedZxids = [] } = backgroundFiles
    const logs = await this.#listLogs()
    return await scanLog({ directory, logs, after, upTo, expectedZxids }, this.#parts.pacer)
  }

  /** Saves the tree. @returns the files that must no longer be read */
  async #supersede(damaged: readonly DataFile[], isLogLost: boolean): Promise<DataFile[]> {
    const { driver, store, upkeep } = this.#parts
    if (isLogLost) await requireWritable(this.#ledger.backgroundFiles.logDirectory)
    this.#requireValid()
    this.#knownFailure = upkeep.creationFailure
    driver.enter(() => this.#ledger.roll())
    // The open log may hold transactions that the tree has yet to apply.
    const { lastZxid } = this.#ledger
    await this.#until(() => driver.replica.lastZxid >= lastZxid)
    const saved = await (store ? this.#takeCheckpoint(lastZxid) : this.#takeSnapshot())
    assertInvariant(saved.zxid >= lastZxid, 'the saved tree covers the rolled log', saved.zxid)
    const finding = await this.#scanBase(saved)
    if (finding !== undefined) throw new Error(`${finding.file} is new, but ${finding.reason}`)
    const replaced = damaged.filter(({ name }) => name !== saved.name)
    if (!isLogLost) return replaced
    return [
      ...(await this.#listLogs()).filter(({ zxid }) => zxid <= lastZxid),
      ...(await this.#listSnapshots()).filter(({ zxid }) => zxid < lastZxid).toReversed(),
      ...replaced,
    ]
  }

  async #takeSnapshot(): Promise<SnapshotFile> {
    const { driver, snapshots } = this.#parts
    const outcomes: SnapshotManager['last'][] = []
    driver.enter(() =>
      driver.replica.requestSnapshot((zxid) =>
        outcomes.push(zxid === undefined ? undefined : snapshots.last),
      ),
    )
    await this.#until(() => outcomes.length > 0)
    const { path = '', error } = outcomes[0] ?? {}
    if (error !== undefined) throw error
    const saved = (await this.#listSnapshots()).find(({ name }) => name === basename(path))
    if (saved === undefined) throw new Error('the new snapshot was abandoned')
    return saved
  }

  /** The first checkpoint to end may be an older one that was in flight. */
  async #takeCheckpoint(zxidMin: Zxid): Promise<SnapshotFile> {
    const { replica } = this.#parts.driver
    for (;;) {
      const count = replica.storeStatus()?.checkpointCount
      this.#ledger.requestCheckpoint()
      replica.requestTurnEnd()
      await this.#until(() => replica.storeStatus()?.checkpointCount !== count)
      const [marker] = await this.#listSnapshots()
      if (marker !== undefined && marker.zxid >= zxidMin) return marker
    }
  }

  /** Memory holds only a part of the tree, so the replica has to load it again. Without a source for that, it serves what it can. */
  async #replaceStore({ file, reason }: Finding, markers: readonly SnapshotFile[]): Promise<void> {
    const { driver, store, upkeep } = this.#parts
    for (const marker of markers.slice(0, checkpointCountMax)) {
      if ((await this.#scanBase(marker)) ?? (await this.#scanLog(marker.zxid))) break
      if (!(await store!.isCheckpointIntact(marker.zxid))) continue
      await this.#setAside([])
      this.#requireValid()
      return upkeep.failStore(`${file}: ${reason}`)
    }
    this.#requireValid()
    // A repair gives up the tree, which may be the last copy if the peers have lost their files too.
    const { hasSavedPeers } = driver.replica.unsaved
    if (hasSavedPeers && this.#parts.awaitsPeers())
      throw new Error(`${file} is lost, and the peers have yet to show that they can replace it`)
    if (hasSavedPeers && driver.replica.repair(`${file}: ${reason}`)) {
      store!.isDamaged = false
      return
    }
    this.#parts.pacer.postponeStore()
    throw new Error(
      `neither a checkpoint nor a quorum of peers can replace ${file}. Export the data that is still readable, or restore a backup`,
    )
  }

  async #setAside(files: readonly DataFile[]): Promise<void> {
    this.#requireValid()
    const names = files.map(({ name }) => name)
    await replyOf((done) => this.#parts.upkeep.setAside(this.#revision, names, done))
    for (const { path } of files) this.#parts.fileChanged(path)
  }

  #reportDamaged(findings: readonly Finding[]): void {
    this.#parts.log.write({
      level: 'error',
      code: 'FILE_DAMAGED',
      message: `The background check found damage. ${findings.map(({ file, reason }) => `${file}: ${reason}.`).join(' ')} Keep the server running while it repairs this, and check the disk.`,
      fields: { files: findings.map(({ file }) => file) },
    })
  }

  #reportReplaced(findings: readonly Finding[]): void {
    const { repairCount } = this.#parts.driver.replica
    const files = findings.map(({ file }) => file)
    const advice =
      repairCount > 1 ? ` After ${repairCount} repairs, the disk is probably failing.` : ''
    this.#parts.log.write({
      level: repairCount > 1 ? 'warn' : 'info',
      code: 'FILE_REPLACED',
      message: `Replaced the damaged data in ${files.join(', ')}. No write was lost.${advice}`,
      fields: { files, repairCount },
    })
  }

  #listSnapshots(): Promise<readonly SnapshotFile[]> {
    const { disk, dataDirectory } = this.#ledger.backgroundFiles
    return readInBackground(disk, (view) => listSnapshots(view, dataDirectory))
  }

  #listLogs(): Promise<readonly DataFile[]> {
    const { disk, logDirectory } = this.#ledger.backgroundFiles
    return readInBackground(disk, (view) => listLogs(view, logDirectory))
  }

  /** Waits for a step in saving the tree. @throws if the log has failed to roll meanwhile, or the store to write */
  async #until(isReached: () => boolean): Promise<void> {
    for (;;) {
      const { creationFailure } = this.#parts.upkeep
      this.#requireValid()
      if (creationFailure !== this.#knownFailure) throw creationFailure!
      if (isReached()) return
      await setTimeout(pollIntervalMs)
    }
  }

  #requireValid(): void {
    if (!this.isValid) throw new Error('the replica has left its term')
  }
}

function requireWritable(directory: string): Promise<void> {
  // The slash makes the call fail for a plain file.
  return access(`${directory}/`, constants.W_OK)
}
