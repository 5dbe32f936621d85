/** What an engine stores besides the log: Zab's two epochs, or the hard state of Raft and Paxos. */
import { hardStateFileName } from '@quorate/consensus/engine/hard-state'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { EpochName } from '@quorate/log/disk/epoch-files'
import { LogError } from '@quorate/log/log-error'
import type { DurableMark, MarkedEpochs } from '@quorate/log/damage/durable-mark'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'
import { HardStateFile } from './hard-state-file.ts'
import { LedgerEpochs } from './ledger-epochs.ts'
import { SpareFiles } from './spare-files.ts'

type Options = Pick<
  DiskLedgerOptions,
  | 'disk'
  | 'backgroundDisk'
  | 'after'
  | 'dataDirectory'
  | 'logDirectory'
  | 'trustsEmptySnapshot'
  | 'awaitsLostState'
  | 'consensus'
  | 'keepsEpochFiles'
>

export class EngineFiles {
  readonly epochs: LedgerEpochs
  readonly hardState: HardStateFile
  readonly spares: SpareFiles
  /** Whether {@link read} has failed, so that this server may have forgotten a promise. */
  isLost = false
  readonly #options: Options
  readonly #directory: string

  constructor(options: Options, failed: (error: Error) => void) {
    this.#options = options
    this.#directory = versionDirectory(options.dataDirectory)
    this.spares = new SpareFiles(options, this.#directory)
    this.epochs = new LedgerEpochs(options.disk, this.#directory, this.spares, failed)
    this.hardState = new HardStateFile(options.disk, this.#directory, this.spares)
  }

  /** Zab's epoch files are not created in a directory that has Raft or Paxos state: Zab is going to refuse that directory. */
  get hasEpochFiles(): boolean {
    return this.#options.keepsEpochFiles !== false && this.hardState.state === undefined
  }

  get marked(): MarkedEpochs {
    const { acceptedEpoch, currentEpoch } = this.epochs
    if (this.hasEpochFiles) return { engine: 'zab', epoch: acceptedEpoch, currentEpoch }
    const { engine = 'none', epoch = 0 } = this.hardState.state ?? {}
    return { engine, epoch, currentEpoch: 0 }
  }

  /** @throws if a file is unreadable, or has less than the mark says */
  read(mark: DurableMark | undefined): void {
    const expected = mark?.engine === this.#options.consensus ? mark : undefined
    try {
      this.hardState.read()
      if (this.hasEpochFiles) this.epochs.read(0)
      if (expected !== undefined) this.#compare(expected)
      this.#refuseLostDirectory()
    } catch (error) {
      codeProbe('repair.promises-lost')
      this.isLost = true
      this.epochs.acceptedEpoch = Math.max(this.epochs.acceptedEpoch, expected?.epoch ?? 0)
      this.epochs.currentEpoch = 0
      throw error
    }
  }

  writeEpoch(name: EpochName, epoch: number, done: () => void): void {
    // The leader's epoch may be the one in the mark, which Zab would not store again.
    if (this.isLost && name === 'currentEpoch')
      this.epochs.write('acceptedEpoch', this.epochs.acceptedEpoch, () => {})
    this.isLost = false
    this.epochs.write(name, epoch, done)
  }

  /** The mark is lost with dataDir. A member from ZooKeeper 3.4 may also have logs without a snapshot, but it has an epoch. */
  #refuseLostDirectory(): void {
    const { disk, dataDirectory, logDirectory, awaitsLostState, trustsEmptySnapshot } =
      this.#options
    if (awaitsLostState !== true || trustsEmptySnapshot === true || logDirectory === dataDirectory)
      return
    if (this.marked.epoch > 0 || listSnapshots(disk, this.#directory).length > 0) return
    if (listLogs(disk, versionDirectory(logDirectory)).length === 0) return
    throw new LogError(
      'DATA_DAMAGED',
      'there are log files, but no snapshot and no epoch. Check dataDir, and that its volume is mounted',
      { file: this.#directory },
    )
  }

  #compare(expected: MarkedEpochs): void {
    const found = this.marked
    const field = found.currentEpoch < expected.currentEpoch ? 'currentEpoch' : 'epoch'
    if (found[field] >= expected[field]) return
    const promises = this.hasEpochFiles ? 'acceptedEpoch' : hardStateFileName
    throw new LogError(
      'DATA_DAMAGED',
      `the file is missing or has an earlier epoch than ${expected[field]}, which this server had stored`,
      { file: `${this.#directory}/${field === 'epoch' ? promises : field}` },
    )
  }
}
