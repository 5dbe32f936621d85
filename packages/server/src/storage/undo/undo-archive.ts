/** Answers a replica's requests for old values from its snapshots, checkpoints and logs (ADR 71). */
import { indexAt, listFiles } from '@quorate/log/directory/inventory'
import { type UndoSources, undoSourcesOf } from '@quorate/log/directory/undo-files'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type {
  FoundValues,
  ValueArchive,
  WantedValue,
} from '@quorate/replica/change-journal/value-archive'
import type { DirectoryManager } from '@quorate/replica/directory/directory-manager'
import { readInBackground } from '../../disk/background-files.ts'
import { memoryBudgetOf } from '../../memory/memory-budget.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import type { ServerDirectoryPort } from '../space/directory-port.ts'
import { keepCommitted } from './kept-files.ts'
import { SearchThread } from './search-thread.ts'

export interface ArchiveParts {
  readonly port: ServerDirectoryPort
  readonly driver: ReplicaDriver
  readonly manager: DirectoryManager
  /** Counts the search threads of all the server's replicas. */
  readonly threadCount: BigInt64Array
}

const indexBytesMin = 16 * 1_048_576
const reportIntervalMs = 60_000

export class UndoArchive implements ValueArchive {
  /** What an index may take before the lack of space would remove the files that it is read from. */
  spareBytes = 0
  readonly #parts: ArchiveParts
  readonly #thread: SearchThread
  #reportedAtMs = -Infinity
  #linking = Promise.resolve()

  constructor(parts: ArchiveParts) {
    this.#parts = parts
    this.#thread = new SearchThread({
      threadCount: parts.threadCount,
      threadCountMax: () => memoryBudgetOf(parts.port.config).searchThreadCount,
      failed: (cause) => this.#report(cause),
    })
  }

  get fromMs(): number {
    return this.#parts.manager.undoFromMs
  }

  async stop(): Promise<void> {
    await Promise.all([this.#thread.stop(), this.#linking])
  }

  find(
    top: string,
    wanted: readonly WantedValue[],
    done: (found: FoundValues | 'later') => void,
  ): void {
    const { driver, port } = this.#parts
    const { lastZxid, control } = driver.replica.tree
    const bytesMax = Math.max(this.spareBytes, indexBytesMin)
    const index = { directory: port.config.dataDir, bytesMax }
    const search = { top, wanted, lastZxid, hasOffset: control.zxidOffset > 0, index }
    const answer = (found: FoundValues | 'later'): void => driver.enter(() => done(found))
    void this.#thread.find(search, () => this.#sources()).then(answer)
  }

  replacing(committedZxid: Zxid | undefined, done: () => void): void {
    const { driver, manager, port } = this.#parts
    const resume = (): void => driver.enter(done)
    this.#thread.forget()
    if (committedZxid === undefined) return manager.distrusted(resume)
    this.#linking = this.#list()
      .then((sources) => keepCommitted(port.config, sources, committedZxid))
      .catch((error: Error) => this.#report(error.message))
    void this.#linking.then(resume)
  }

  #report(cause: string): void {
    if (performance.now() - this.#reportedAtMs < reportIntervalMs) return
    this.#reportedAtMs = performance.now()
    const message = `Cannot use the old files for an undo (${cause}). Check the disk. Another server or a backup may have their values.`
    this.#parts.port.report({ level: 'warn', code: 'UNDO_FILES_FAILED', message })
  }

  #list(): Promise<UndoSources> {
    const { port } = this.#parts
    return readInBackground(port.disk, (disk) => undoSourcesOf(listFiles(disk, port.config), port))
  }

  async #sources(): Promise<UndoSources> {
    const { beginZxid } = this.#parts.manager.journalSpan!
    const all = await this.#list()
    const bases = all.bases.slice(indexAt(all.bases, beginZxid))
    return { bases, logs: all.logs.slice(indexAt(all.logs, bases[0]?.zxid ?? 0)) }
  }
}
