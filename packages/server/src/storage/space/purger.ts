/** Removes the snapshots and logs that recovery from the retained snapshots does not need, in the disk's background. */
import type { ServerConfig } from '@quorate/config'
import type { LogCode } from '@quorate/consensus'
import {
  type DataFile,
  type Disk,
  type Done,
  fileSize,
  findPurgeable,
  listSnapshots,
  type Reply,
  StepQueue,
  versionDirectory,
} from '@quorate/log'
import { filesBefore, inBackground, whenRead } from '@quorate/log/internal'
import { replyOf } from '../../disk/background-files.ts'
import type { LogSink } from '../../logging/server-log.ts'
import type { KeptFiles } from '../undo/kept-files.ts'

/** How a purge differs from the configured one. */
export interface PurgeRequest {
  /** Nothing is removed unless it frees this much. */
  readonly bytesMin?: number
  /** Further snapshots to keep. */
  readonly extraCount?: number
  /** The oldest snapshot to keep. The caller has checked that recovery can start there. */
  readonly oldest?: DataFile
  /** Whether logs go although the change history has values in them. */
  readonly ignoresHistory?: boolean
}

export class Purger {
  /** While the data is damaged, an old file may be the last good copy. */
  isDamaged: () => boolean = () => false
  /** If it is set, files are moved there, and `purged` must remove those that no undo needs. */
  kept: KeptFiles | undefined
  purged: () => void = () => {}
  readonly #disk: Disk
  readonly #config: ServerConfig
  readonly #log: LogSink<LogCode>
  /** The paths of snapshots that failed to load. */
  readonly #unloadable = new Set<string>()
  readonly #purges = new StepQueue()
  #timer: NodeJS.Timeout | undefined
  /** Whether a size-triggered purge may run. False until the first periodic purge, and from a failure to the next, to limit warnings. */
  #mayPurgeEarly = false
  #journal: { readonly neededLogZxid: number } | undefined
  #isRunning = false
  /** The settings of the last `start`. Undefined before it, and after `stop`. */
  #startedWith: string | undefined
  /** The next purge acts if it frees this much. */
  #dueBytes = Infinity

  constructor(disk: Disk, config: ServerConfig, log: LogSink<LogCode>) {
    this.#disk = disk
    this.#config = config
    this.#log = log
  }

  /** Does nothing unless purging is enabled. The first purge is immediate because the server may not run for a whole interval. */
  start(journal?: { readonly neededLogZxid: number }): void {
    this.#journal = journal
    this.#startedWith = this.#settings
    if (this.#config.purgeIntervalMs === 0) return
    const purge = (): void => {
      this.#mayPurgeEarly = true
      this.#request(0)
    }
    purge()
    // A timer cannot wait longer than 2^31 - 1 ms.
    this.#timer = setInterval(purge, Math.min(this.#config.purgeIntervalMs, 0x7fff_ffff))
  }

  /** Starts again if the settings have changed. */
  reloaded(): void {
    if (this.#startedWith === undefined || this.#startedWith === this.#settings) return
    this.stop()
    this.#mayPurgeEarly = false
    this.#dueBytes = Infinity
    this.start(this.#journal)
  }

  get #settings(): string {
    return `${this.#config.purgeIntervalMs} ${this.#config.snapRetainCount}`
  }

  purgeIfLarge(): void {
    const { purgeSizeBytes = 0 } = this.#config
    if (this.#mayPurgeEarly && purgeSizeBytes > 0) this.#request(purgeSizeBytes)
  }

  /**
   * Records a snapshot that failed to load, so that recovery used an older one. The file may still look valid, and must not displace the
   * older one from the snapshots that a purge keeps.
   */
  skipped(path: string): void {
    this.#unloadable.add(path)
  }

  isSkipped(path: string): boolean {
    return this.#unloadable.has(path)
  }

  /** Resolves with whether anything was removed. */
  async purgeNow(request: PurgeRequest): Promise<boolean> {
    return (await replyOf<number>((done) => this.#purge(request, done))) > 0
  }

  stop(): void {
    this.#startedWith = undefined
    clearInterval(this.#timer)
  }

  reportFailure({ message: cause }: Error): void {
    const message = `Cannot remove old snapshots and logs (${cause}). Fix the disk error or remove the files manually.`
    this.#log.write({ level: 'warn', code: 'PURGE_FAILED', message })
  }

  #request(bytesMin: number): void {
    this.#dueBytes = Math.min(this.#dueBytes, bytesMin)
    if (this.#isRunning || this.#dueBytes === Infinity) return
    const dueBytes = this.#dueBytes
    this.#dueBytes = Infinity
    this.#isRunning = true
    this.#purge({ bytesMin: dueBytes }, (error) => this.#ended(error))
  }

  /** A purge is one chain of background calls, for which a truncation or an installation waits. */
  #purge(request: PurgeRequest, done: Reply<number>): void {
    let count = 0
    this.#purges.add(
      (next) =>
        whenRead(
          this.#disk,
          (disk) => this.#find(disk, request),
          (error, files) => {
            count = files?.length ?? 0
            if (files === undefined) next(error)
            else this.#remove(files, 0, next)
          },
        ),
      (error) => done(error, this.isDamaged() ? 0 : count),
    )
  }

  #find(disk: Disk, request: PurgeRequest): readonly DataFile[] {
    const { bytesMin = 0, extraCount = 0, oldest, ignoresHistory = false } = request
    const { dataDir, dataLogDir, snapRetainCount } = this.#config
    const unloadable = listSnapshots(disk, versionDirectory(dataDir)).filter(({ path }) =>
      this.isSkipped(path),
    )
    const options = {
      disk,
      dataDirectory: versionDirectory(dataDir),
      logDirectory: versionDirectory(dataLogDir),
      retainCount: snapRetainCount + unloadable.length + extraCount,
      keptZxid: ignoresHistory ? undefined : this.#journal?.neededLogZxid,
    }
    const files = oldest === undefined ? findPurgeable(options) : filesBefore(options, oldest)
    const bytes = bytesMin && files.reduce((sum, { path }) => sum + fileSize(disk, path), 0)
    return bytes >= bytesMin ? files : []
  }

  /** One at a time and in order, so that the remaining log never has a gap. */
  #remove(files: readonly DataFile[], index: number, done: Done): void {
    if (this.isDamaged()) return done()
    if (index < files.length)
      return this.#removeOne(files[index]!, (error) =>
        error === undefined || isMissing(error)
          ? this.#remove(files, index + 1, done)
          : done(error),
      )
    const message = `Removed ${files.length} old snapshot and log files.`
    const fields = { files: files.map(({ name }) => name) }
    if (files.length > 0) this.#log.write({ level: 'info', code: 'PURGED', message, fields })
    done()
    if (files.length > 0) this.purged()
  }

  /** The removal follows in any case, because a rename may fail, and does nothing if the target is a link to the same file. */
  #removeOne({ name, path }: DataFile, done: Done): void {
    const directory = this.isSkipped(path) ? undefined : this.kept?.directoryFor(name)
    const remove = (): void => inBackground(this.#disk, ['remove', path], done)
    if (directory === undefined) return remove()
    inBackground(this.#disk, ['makeDirectory', directory], () =>
      inBackground(this.#disk, ['rename', path, `${directory}/${name}`], remove),
    )
  }

  #ended(error: Error | undefined): void {
    this.#isRunning = false
    if (error === undefined) return this.#request(Infinity)
    this.#mayPurgeEarly = false
    this.reportFailure(error)
  }
}

/** The installation of a snapshot, or an operator, may remove files after a purge has listed them. */
function isMissing(error: NodeJS.ErrnoException): boolean {
  return error.code === 'ENOENT'
}
