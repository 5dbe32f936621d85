/**
 * Takes the backups of one chain, and archives the log into them.
 *
 * 1. A backup's logs continue its snapshot without a gap, and hold only committed transactions. If no replica can continue them, they end.
 * 2. A backup is continued until the next one covers the same time, so every moment can be restored from one of them.
 * 3. The root group is archived first. The data groups' logs then have everything that its checkpoints and moves refer to.
 * 4. Old backups are removed only after a new one has been verified.
 * 5. Nothing is added or removed without evidence that the server's data continues the chain.
 * 6. A manifest describes a moment that was sampled before the round wrote anything, so a slow directory does not spread it out.
 * 7. A backup that has lost a file ends, because nothing after that file can be restored.
 */
import { restoreEpochMargin } from '@quorate/log/backup/backup-state'
import {
  type BackupManifest,
  compareZxids,
  type GroupZxids,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { NewestBackup, OpenBackup } from '../directory/backup-directory.ts'
import { type DirectoryCalls, DirectoryError } from '../directory/directory-calls.ts'
import { type BackupClock, sleep } from '../environment.ts'
import type { BackupLineage } from './backup-lineage.ts'
import type { BackupSource } from './backup-source.ts'
import type { BackupVolume } from './backup-volume.ts'

export interface WriterParts {
  readonly chain: string
  readonly serverId: number
  readonly retainCount: number
  readonly source: Pick<
    BackupSource,
    'isPartitioned' | 'dataGroups' | 'readLog' | 'committedZxid' | 'cursorAt' | 'takeSnapshot'
  >
  readonly directory: Pick<DirectoryCalls, 'call'>
  /** `structureBytes` is the memory that the check of a snapshot may use. */
  readonly memory: { readonly structureBytes: number }
  readonly clock: Omit<BackupClock, 'yieldToInput'>
  readonly volume: Pick<BackupVolume, 'check'>
  readonly lineage: Pick<BackupLineage, 'proven' | 'continues' | 'extended'>
  /** The transactions that follow the logs of this backup have been purged, or its own files are lost. */
  readonly ended: (backup: StoredBackup, reason: 'gap' | 'lost') => void
  /** The server's data does not continue the chain, or nothing shows that it does. The writer has closed itself. */
  readonly diverged: () => void
}

export interface Pace {
  /** Once the logs have not grown for this long, the manifest is renewed only this often. */
  readonly idleMs: number
  /** How often to check that the newest backup still has all its files. */
  readonly inspectMs: number
}

/** A time, between two samples of the groups' last committed zxids. */
interface Moment {
  readonly timeMs: number
  readonly before: GroupZxids
  /** Undefined without partitions, because a single log may end anywhere. */
  readonly after: GroupZxids | undefined
}

/** This bounds the memory of the transactions on their way to the directory. */
const fileBytes = 4 * 1_048_576
const syncPollMs = 20
/** After this wait, the clock shows a later millisecond even if the timer fires early. */
const nextTickMs = 2
const syncPollsMax = 500
/** The clocks of two members may differ by this much. */
const clockErrorMsMax = 1_000

export class BackupWriter {
  readonly chain: string
  retainCount: number
  readonly #parts: WriterParts
  /** Oldest first. Undefined until the directory has been read. */
  #open: readonly OpenBackup[] | undefined
  /** Whether the directory may differ from `#open`. */
  #isStale = true
  #archiving: Promise<unknown> = Promise.resolve()
  #isClosed = false
  /** When the logs last grew, or the directory was read. */
  #changedAtMs = 0
  /** On the monotonic clock. */
  #inspectedAtMs = 0

  constructor(parts: WriterParts) {
    this.chain = parts.chain
    this.retainCount = parts.retainCount
    this.#parts = parts
  }

  /** The newest backup that is being continued; null if there is none, and undefined if the directory has not been read. */
  get newest(): StoredBackup | null | undefined {
    return this.#open && (this.#open.at(-1) ?? null)
  }

  /**
   * Archives all that has been committed. Concurrent calls run one after the other.
   * @returns the number of bytes
   */
  archive(pace: Pace = { idleMs: 0, inspectMs: Infinity }): Promise<number> {
    return this.#inTurn(() => this.#archive(pace))
  }

  async take(): Promise<StoredBackup> {
    const { chain } = this.#parts
    await this.#readNewest()
    // The folder comes first, so that an unusable directory costs no snapshot.
    const path = await this.#call('begin', chain)
    let backup: StoredBackup
    try {
      const manifest = await this.#store(path)
      // The data or the directory may have been replaced since the last round.
      const previous = (await this.#readNewest())?.manifest
      const sequence = (previous?.sequence ?? 0) + 1
      const repeated = previous && repeatedTimes(previous, this.#parts.clock.wallMs)
      const isRepeated = repeated !== undefined && manifest.fromMs <= repeated.untilMs
      backup = { path, manifest: { ...manifest, sequence, ...(isRepeated && { repeated }) } }
    } catch (error) {
      await this.#call('remove', path).catch(() => {})
      throw error
    }
    // A manifest whose write fails may still appear, so from here on the files stay.
    await this.#inTurn(() => this.#add(backup))
    // The schedule reports a failure, because it archives again soon.
    await this.archive().catch(() => {})
    return backup
  }

  /** Removes old backups, after this one has been taken. */
  prune(taken: StoredBackup): Promise<void> {
    const keptPaths = [taken, ...this.#open!].map(({ path }) => path)
    return this.#call('prune', this.chain, this.retainCount, keptPaths)
  }

  /** The work in progress fails at its next step. */
  close(): void {
    this.#isClosed = true
  }

  /** Only one piece of work at a time may change `#open`. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const working = this.#archiving.then(work)
    this.#archiving = working.catch((error: unknown) => {
      this.#isStale ||= error instanceof DirectoryError
    })
    return working
  }

  async #add(backup: StoredBackup): Promise<void> {
    await this.#call('writeManifest', backup)
    const { starts, checksums } = backup.manifest
    this.#parts.lineage.extended(this.chain, starts)
    const groups = Object.keys(starts).map(Number)
    const tailByGroup = new Map(
      groups.map((it) => [it, { zxid: starts[it]!, checksum: checksums?.[it] }]),
    )
    this.#open = [
      ...(this.#open ?? []).slice(-1),
      { ...backup, tailByGroup, fileCountByGroup: new Map() },
    ]
  }

  async #store(path: string): Promise<BackupManifest> {
    const { chain, serverId, source } = this.#parts
    const untilMs = this.#parts.clock.wallMs - 1
    const snapshot = await source.takeSnapshot()
    const fromMs = this.#parts.clock.wallMs
    try {
      const { zxid, starts } = snapshot
      const checksums: Record<number, number> = {}
      for (const group of Object.keys(starts).map(Number)) {
        const { checksum } = await source.cursorAt(group, starts[group])
        if (checksum !== undefined) checksums[group] = checksum
      }
      const { structureBytes } = this.#parts.memory
      const bytes = await this.#call('store', path, { path: snapshot.path, zxid }, structureBytes)
      const { isPartitioned } = source
      const taken = { history: chain, serverId, isPartitioned, zxid, bytes }
      return { format: 1, ...taken, fromMs, untilMs, starts, ends: starts, checksums }
    } finally {
      snapshot.release()
    }
  }

  /** Closes the writer unless the server's data continues what the directory has. */
  async #readNewest(): Promise<NewestBackup | undefined> {
    if (this.#isClosed) throw closedError()
    await this.#parts.volume.check(this.chain)
    const newest = await this.#call('newest', this.chain)
    if (await this.#parts.lineage.continues(newest)) return newest
    this.#diverge()
    return undefined
  }

  async #archive({ idleMs, inspectMs }: Pace): Promise<number> {
    if (!this.#isStale) await this.#inspect(inspectMs)
    if (this.#isStale || this.#parts.lineage.proven === undefined) await this.#reopen()
    let bytes = 0
    for (const backup of this.#open!) bytes += await this.#extend(backup, idleMs)
    const newest = this.#open!.at(-1)
    this.#open = this.#open!.filter(
      (each) => each === newest || each.manifest.untilMs < newest!.manifest.fromMs,
    )
    return bytes
  }

  async #inspect(intervalMs: number): Promise<void> {
    const { newest } = this
    const nowMs = this.#parts.clock.monotonicMs
    if (!newest || nowMs - this.#inspectedAtMs < intervalMs) return
    this.#inspectedAtMs = nowMs
    // The directory is read again, because another member may have replaced the backup.
    this.#isStale = !(await this.#call('isWhole', { path: newest.path, manifest: newest.manifest }))
  }

  /** Continues the directory's newest backup, if that is possible. */
  async #reopen(): Promise<void> {
    const { source, clock, ended } = this.#parts
    const found = await this.#readNewest()
    if (this.newest && found?.isWhole !== true && !this.#isClosed) ended(this.newest, 'lost')
    const isUsable =
      found?.isWhole === true && found.manifest.isPartitioned === source.isPartitioned
    this.#open = isUsable ? [found] : []
    this.#isStale = false
    this.#changedAtMs = clock.wallMs
    this.#inspectedAtMs = clock.monotonicMs
  }

  async #extend(backup: OpenBackup, idleMs: number): Promise<number> {
    let unavailable: unknown
    const moment = await this.#sampleMoment().catch((error: unknown) => void (unavailable = error))
    const repeated = repeatedTimes(backup.manifest, this.#parts.clock.wallMs)
    const groups = [0]
    const tails: Record<number, Zxid> = {}
    let bytes = 0
    for (const group of groups) {
      try {
        const copied = await this.#copy(backup, group)
        if (typeof copied === 'string') return this.#end(backup, copied)
        bytes += copied
      } catch (error) {
        // The other groups are still archived, before their logs are purged.
        if (group === 0 || error instanceof DirectoryError) throw error
        unavailable ??= error
      }
      tails[group] = backup.tailByGroup.get(group)?.zxid ?? 0
      if (group === 0) groups.push(...this.#parts.source.dataGroups)
    }
    if (moment === undefined || unavailable !== undefined) throw unavailable
    const { timeMs: untilMs, before: committed, after = tails } = moment
    // A group that was created or removed during the round is in only one of the two lists.
    const ends = Object.fromEntries(groups.map((it) => [it, Math.min(tails[it]!, after[it] ?? 0)]))
    if (compareZxids(ends, backup.manifest.ends) !== 0) this.#changedAtMs = untilMs
    const ageMs = untilMs - backup.manifest.untilMs
    const isIdle = untilMs - Math.max(this.#changedAtMs, backup.manifest.fromMs) > idleMs
    if (isIdle && ageMs >= 0 && ageMs < idleMs) return bytes
    const logFiles = Object.fromEntries(
      groups.map((it) => [it, { count: backup.fileCountByGroup.get(it) ?? 0, zxid: tails[it]! }]),
    )
    const progress = { untilMs, ends, committed, logFiles }
    const manifest = { ...backup.manifest, ...progress, ...(repeated && { repeated }) }
    await this.#call('writeManifest', { path: backup.path, manifest })
    this.#parts.lineage.extended(this.chain, tails)
    this.#open = this.#open!.map((each) => (each === backup ? { ...backup, manifest } : each))
    return bytes
  }

  /** The groups cannot be sampled at one instant. A restore needs the dates of only the transactions between the two samples. */
  async #sampleMoment(): Promise<Moment> {
    const { isPartitioned } = this.#parts.source
    const before = await this.#sampleZxids()
    if (isPartitioned) await sleep(this.#parts.clock, nextTickMs)
    // A transaction of this very millisecond may still follow.
    const timeMs = this.#parts.clock.wallMs - 1
    return { timeMs, before, after: isPartitioned ? await this.#sampleZxids() : undefined }
  }

  async #sampleZxids(): Promise<GroupZxids> {
    const { source } = this.#parts
    const zxids: Record<number, Zxid> = { 0: await source.committedZxid(0) }
    await Promise.all(
      source.dataGroups.map(async (group) => (zxids[group] = await source.committedZxid(group))),
    )
    return zxids
  }

  /** @returns the number of bytes, or why the log cannot be continued */
  async #copy(
    { path, tailByGroup, fileCountByGroup }: OpenBackup,
    group: number,
  ): Promise<number | 'gap' | 'foreign'> {
    let tail = tailByGroup.get(group) ?? { zxid: 0 }
    let target: Zxid | undefined
    const pages: Uint8Array[] = []
    for (let bytes = 0, writtenBytes = 0, pollCount = 0; pollCount < syncPollsMax;) {
      const { head, records } = await this.#parts.source.readLog(group, tail)
      if (head.type !== 'records') return head.type
      // A restore does not replay a log across `quorate recover`.
      if (
        tail.zxid > 0 &&
        epochOf(head.committedZxid) - epochOf(tail.zxid) >= restoreEpochMargin / 2
      )
        return 'gap'
      target ??= head.committedZxid
      tail = head.tail
      bytes += records.length
      if (records.length > 0) pages.push(records)
      const isDone = tail.zxid >= target
      if (pages.length > 0 && (isDone || bytes - writtenBytes >= fileBytes)) {
        await this.#call('append', path, group, pages.splice(0))
        tailByGroup.set(group, tail)
        fileCountByGroup.set(group, (fileCountByGroup.get(group) ?? 0) + 1)
        writtenBytes = bytes
      }
      if (isDone) return bytes
      if (records.length > 0) continue
      // A follower applies transactions before its own fsync.
      pollCount++
      await sleep(this.#parts.clock, syncPollMs)
    }
    throw new Error(`Cannot read the log of group ${group}: its fsync has not finished`)
  }

  #end(backup: OpenBackup, reason: 'gap' | 'foreign'): 0 {
    this.#open = this.#open!.filter((each) => each !== backup)
    if (reason === 'gap') this.#parts.ended(backup, reason)
    else this.#diverge()
    return 0
  }

  #diverge(): void {
    if (this.#isClosed) return
    this.close()
    this.#parts.diverged()
  }

  readonly #call: DirectoryCalls['call'] = (name, ...args) =>
    this.#isClosed ? Promise.reject(closedError()) : this.#parts.directory.call(name, ...args)
}

/** Widens the manifest's range if the clock has been set back since it was written. */
function repeatedTimes(
  { untilMs, repeated }: BackupManifest,
  nowMs: number,
): BackupManifest['repeated'] {
  if (nowMs >= untilMs - clockErrorMsMax) return repeated
  return {
    fromMs: Math.min(nowMs, repeated?.fromMs ?? nowMs),
    untilMs: Math.max(untilMs, repeated?.untilMs ?? untilMs),
  }
}

function closedError(): Error {
  return new Error('This server has stopped taking the backups of that history')
}
