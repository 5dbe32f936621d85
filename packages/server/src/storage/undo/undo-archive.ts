/**
 * Decides which old files a replica keeps for an undo, and answers its requests for values in them (ADR 71).
 *
 * 1. The journal has every value that was written after its beginning. The last base before that, and the logs after it, have all others.
 * 2. Of the later bases, it keeps one to take that place, and the first after each gap in the log.
 */
import type { ServerConfig } from '@quorate/config'
import type { LogCode } from '@quorate/consensus'
import type { Zxid } from '@quorate/protocol'
import type { FoundValues, ValueArchive, WantedValue } from '@quorate/replica/internal'
import type { LogSink } from '../../logging/server-log.ts'
import { memoryBudgetOf } from '../../memory/memory-budget.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import {
  filesFrom,
  KeptFiles,
  type KeptUsage,
  type SourceFile,
  type SourceFiles,
  writtenAtMs,
} from './kept-files.ts'
import { SearchThread } from './search-thread.ts'

/** A base with the time at which it was written. */
type Base = SourceFile & { readonly timeMs: number }

const indexBytesMin = 16 * 1_048_576
const reportIntervalMs = 60_000

export class UndoArchive implements ValueArchive {
  fromMs = 0
  /** What an index may take before the lack of space would remove the files that it is read from. */
  spareBytes = 0
  readonly #log: LogSink<LogCode>
  readonly #files: KeptFiles
  readonly #config: ServerConfig
  readonly #thread: SearchThread
  #driver: ReplicaDriver | undefined
  #reportedAtMs = -Infinity
  #usage: KeptUsage = { dataBytes: 0, logBytes: 0 }
  /** The last change of the kept files. It never rejects. */
  #change = Promise.resolve()

  /** @param threadCount counts the search threads of all the server's replicas */
  constructor(config: ServerConfig, log: LogSink<LogCode>, threadCount: BigInt64Array) {
    this.#config = config
    this.#log = log
    this.#files = new KeptFiles(config)
    this.#thread = new SearchThread({
      threadCount,
      threadCountMax: () => memoryBudgetOf(config).searchThreadCount,
      failed: (cause) => this.#report(cause),
    })
  }

  /** @returns where old files are to be moved, unless the history is turned off */
  start(driver: ReplicaDriver): KeptFiles | undefined {
    const journal = driver.replica.changeJournal
    if (journal === undefined) return undefined
    this.#driver = driver
    journal.archive = this
    const { lastZxid } = driver.replica
    this.#enqueue(async () => {
      // Files that are ahead of the tree belong to data that has been replaced.
      const { kept } = await this.#files.list()
      if (kept.some((file) => Math.min(file.zxid, file.lastZxid) > lastZxid))
        await this.#files.clear()
    })
    return this.#files
  }

  async stop(): Promise<void> {
    await Promise.all([this.#thread.stop(), this.#change])
  }

  find(
    top: string,
    wanted: readonly WantedValue[],
    done: (found: FoundValues | 'later') => void,
  ): void {
    const { lastZxid, control } = this.#driver!.replica.tree
    const search = {
      top,
      wanted,
      lastZxid,
      hasOffset: control.zxidOffset > 0,
      index: {
        directory: this.#config.dataDir,
        bytesMax: Math.max(this.spareBytes, indexBytesMin),
      },
    }
    const answer = (found: FoundValues | 'later'): void => this.#driver!.enter(() => done(found))
    void this.#thread.find(search, () => this.#sources()).then(answer)
  }

  replacing(committedZxid: Zxid | undefined, done: () => void): void {
    const resume = (): void => this.#driver!.enter(done)
    this.#thread.forget()
    this.#enqueue(() =>
      committedZxid === undefined ? this.#files.clear() : this.#files.link(committedZxid),
    )
    void this.#change.then(resume)
  }

  /** Removes the kept files that are no longer needed. @returns the size of the others, as last measured */
  async prune(): Promise<KeptUsage> {
    this.#enqueue(async () => void (this.#usage = await this.#prune()))
    await this.#change
    return this.#usage
  }

  #enqueue(change: () => Promise<void>): void {
    this.#change = this.#change.then(change).catch((error: Error) => this.#report(error.message))
  }

  #report(cause: string): void {
    if (performance.now() - this.#reportedAtMs < reportIntervalMs) return
    this.#reportedAtMs = performance.now()
    const message = `Cannot use the old files for an undo (${cause}). Check the disk. Another server or a backup may have their values.`
    this.#log.write({ level: 'warn', code: 'UNDO_FILES_FAILED', message })
  }

  async #prune(): Promise<KeptUsage> {
    const files = this.#files
    const revision = this.#revision
    const { kept, ...all } = await files.list()
    const bases: Base[] = []
    for (const base of filesFrom(all.bases, this.#horizonZxid))
      bases.push({ ...base, timeMs: await writtenAtMs(base) })
    if (revision === undefined || revision !== this.#revision) return await files.measure(kept)
    const needed = this.#needed(bases, all.logs)
    const firstLogZxid = filesFrom(all.logs, (needed[0]?.zxid ?? Infinity) + 1)[0]?.zxid ?? 0
    const isNeeded = ({ kind, zxid }: SourceFile): boolean =>
      kind === 'log'
        ? needed.length > 0 && zxid >= firstLogZxid
        : needed.some((base) => base.zxid === zxid)
    if (needed.length > 0) this.fromMs = this.#reachOf(needed, all.logs)
    await files.remove(kept.filter((file) => !isNeeded(file)))
    return await files.measure(kept.filter(isNeeded))
  }

  /** Gives up a kept base. Its logs go with the next {@link prune}. @returns whether there was one */
  async shrink(which: 'oldest' | 'newest'): Promise<boolean> {
    const list = (): Promise<readonly SourceFile[]> =>
      this.#files.list().then(
        ({ kept }) => kept,
        () => [],
      )
    const kept = await list()
    const base = kept.filter(({ kind }) => kind !== 'log').at(which === 'oldest' ? 0 : -1)
    await this.#files.remove(base === undefined ? kept : [base])
    return (await list()).length < kept.length
  }

  /** Undefined while the replica's files or its tree are being replaced. */
  get #revision(): number | undefined {
    const replica = this.#driver?.replica
    if (replica === undefined) return this.#config.history?.bytesMax === 0 ? 0 : undefined
    return replica.damage === undefined ? replica.upkeep?.revision : undefined
  }

  /** The beginning of the journal as a zxid of the log, or an earlier one: a group's offset only grows. */
  get #beginZxid(): Zxid {
    const { changeJournal, tree } = this.#driver!.replica
    return Math.max(changeJournal!.begin.zxid - tree.control.zxidOffset, 0)
  }

  /** While another member may still fill a gap in the journal, its beginning is unknown. */
  get #horizonZxid(): Zxid {
    if (this.#driver === undefined) return Infinity
    return this.#driver.replica.changeJournal!.gap === undefined ? this.#beginZxid : 0
  }

  async #sources(): Promise<SourceFiles> {
    const beginZxid = this.#beginZxid
    const all = await this.#files.list()
    const bases = filesFrom(all.bases, beginZxid)
    return { bases, logs: filesFrom(all.logs, bases[0]?.zxid ?? 0) }
  }

  #needed(bases: readonly Base[], logs: readonly SourceFile[]): readonly Base[] {
    if (this.#driver === undefined) return []
    // An idle journal keeps its beginning, while sessions still add to the log.
    const expiredMs = Date.now() - 1.125 * (this.#config.history?.ageMsMax ?? Infinity)
    const recent = bases.slice(
      Math.max(
        bases.findLastIndex(({ timeMs }) => timeMs < expiredMs),
        0,
      ),
    )
    return recent.filter(
      (base, index) => !base.isKept || index < 2 || hasGap(logs, recent[index - 1]!, base),
    )
  }

  #reachOf(bases: readonly Base[], logs: readonly SourceFile[]): number {
    const beginZxid = this.#beginZxid
    const [first, second] = filesFrom(bases, beginZxid) as [Base, Base?]
    if (first.zxid > beginZxid) return first.timeMs
    return hasGap(logs, first, { ...(second ?? first), zxid: beginZxid })
      ? (second?.timeMs ?? Date.now())
      : 0
  }
}

/** A change of the storage mode also removes logs. */
function hasGap(logs: readonly SourceFile[], from: SourceFile, to: SourceFile): boolean {
  return (
    from.kind !== to.kind ||
    logs.some(({ lastZxid }) => from.zxid <= lastZxid && lastZxid < to.zxid)
  )
}
