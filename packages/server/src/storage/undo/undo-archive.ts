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

const reportIntervalMs = 60_000

export class UndoArchive implements ValueArchive {
  fromMs = 0
  readonly #files: KeptFiles
  readonly #config: ServerConfig
  readonly #thread: SearchThread
  #driver: ReplicaDriver | undefined
  #reportedAtMs = -Infinity

  /** @param threadCount counts the search threads of all the server's replicas */
  constructor(config: ServerConfig, log: LogSink<LogCode>, threadCount: BigInt64Array) {
    this.#config = config
    this.#files = new KeptFiles(config)
    this.#thread = new SearchThread({
      threadCount,
      threadCountMax: () => memoryBudgetOf(config).searchThreadCount,
      failed: (cause) => {
        if (performance.now() - this.#reportedAtMs < reportIntervalMs) return
        this.#reportedAtMs = performance.now()
        const message = `Cannot read earlier values for an undo (${cause}). Use another server or a backup, and check the disk.`
        log.write({ level: 'warn', code: 'UNDO_READ_FAILED', message })
      },
    })
  }

  /** @returns where old files are to be moved, unless the history is turned off */
  start(driver: ReplicaDriver): KeptFiles | undefined {
    const journal = driver.replica.changeJournal
    if (journal === undefined) return undefined
    this.#driver = driver
    journal.archive = this
    return this.#files
  }

  stop(): Promise<void> {
    return this.#thread.stop()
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
      directory: this.#config.dataDir,
    }
    void this.#thread
      .find(search, () => this.#sources())
      .then((found) => this.#driver!.enter(() => done(found)))
  }

  replacing(committedZxid: Zxid | undefined, done: () => void): void {
    const files = this.#files
    const work =
      committedZxid === undefined
        ? files.clear()
        : files.list().then((all) => files.link(all, committedZxid))
    this.#thread.forget()
    void work.catch(() => files.clear()).then(() => this.#driver!.enter(done))
  }

  /** Removes the kept files that are no longer needed. @returns the size of the others */
  async prune(): Promise<KeptUsage> {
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
    const { kept } = await this.#files.list()
    const base = kept.filter(({ kind }) => kind !== 'log').at(which === 'oldest' ? 0 : -1)
    await this.#files.remove(base === undefined ? kept : [base])
    return (await this.#files.list()).kept.length < kept.length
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
    const { lastZxid } = this.#driver.replica
    // Files that are ahead of the tree belong to data that an operator has replaced.
    if ([...bases, ...logs].some(({ isKept, zxid }) => isKept && zxid > lastZxid)) return []
    // An idle journal keeps its beginning, while sessions still add to the log.
    const expiredMs = Date.now() - 1.125 * (this.#config.history?.ageMsMax ?? Infinity)
    const recent = bases.slice(
      Math.max(
        bases.findLastIndex(({ timeMs }) => timeMs < expiredMs),
        0,
      ),
    )
    return recent.filter(
      (base, index) =>
        !base.isKept || index < 2 || hasGap(logs, recent[index - 1]!.zxid, base.zxid),
    )
  }

  #reachOf(bases: readonly Base[], logs: readonly SourceFile[]): number {
    const beginZxid = this.#beginZxid
    const [first, second] = filesFrom(bases, beginZxid) as [Base, Base?]
    if (first.zxid > beginZxid) return first.timeMs
    return hasGap(logs, first.zxid, beginZxid) ? (second?.timeMs ?? Date.now()) : 0
  }
}

function hasGap(logs: readonly SourceFile[], afterZxid: Zxid, untilZxid: Zxid): boolean {
  return logs.some(({ lastZxid }) => afterZxid <= lastZxid && lastZxid < untilZxid)
}
