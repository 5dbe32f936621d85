/** Receives a snapshot from the leader. See StateSpool for the temporary file, and received-state.ts for the installation. */
import type { StateReceiver } from '@quorate/consensus/engine/engine-ports'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { LogError } from '@quorate/log/log-error'
import { snapshotWriterDefaults } from '@quorate/log/snapshot/snapshot-writer'
import { StateSpool, type StateSpoolOptions } from '@quorate/log/transfer/state-spool'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'

/** One stream in one format. */
export interface Reception {
  readonly spool: Omit<StateReceiver, 'install'> & { readonly isComplete: boolean }
  /** Replaces the ledger with what the spool holds. */
  readonly install: StateReceiver['install']
}

const reportIntervalBytes = 64 * 1_048_576

/** Opens the temporary file in dataDir that receives the snapshot. */
export function openSpool(
  { disk, dataDirectory, snapshotOptions }: DiskLedgerOptions,
  transfer: Pick<StateSpoolOptions, 'zxid' | 'attempt' | 'failed'>,
): StateSpool {
  const { writesDigest, writesLastZxid } = { ...snapshotWriterDefaults, ...snapshotOptions }
  const directory = versionDirectory(dataDirectory)
  const keepsTail = writesDigest && writesLastZxid
  return new StateSpool({ ...transfer, disk, directory, keepsTail })
}

export class LedgerStateReceiver implements StateReceiver {
  onDrained: (() => void) | undefined
  readonly #begin: (firstByte: number) => Reception
  readonly #log: Pick<DiskLedgerOptions, 'report'>
  #reception: Reception | undefined
  #receivedBytes = 0
  #reportedBytes = 0
  #isInstalling = false

  /** @param begin the stream's first byte shows whether it is a snapshot or the files of a store */
  constructor(log: Pick<DiskLedgerOptions, 'report'>, begin: (firstByte: number) => Reception) {
    this.#log = log
    this.#begin = begin
  }

  get queuedBytes(): number {
    return this.#reception?.spool.queuedBytes ?? 0
  }

  push(bytes: Uint8Array, start: number, end: number): number {
    const receivedBytes = (this.#receivedBytes += end - start)
    if (receivedBytes - this.#reportedBytes >= reportIntervalBytes) {
      this.#reportedBytes = receivedBytes
      const message = `Received ${Math.floor(receivedBytes / 1_048_576)} MiB of a snapshot.`
      const fields = { receivedBytes }
      this.#log.report({ level: 'info', code: 'SNAPSHOT_RECEIVING', message, fields })
    }
    if (this.#reception === undefined) {
      if (start === end) return -1
      this.#reception = this.#begin(bytes[start]!)
      this.#reception.spool.onDrained = () => this.onDrained?.()
    }
    return this.#reception.spool.push(bytes, start, end)
  }

  /** @throws LogError STATE_STREAM_BAD when the stream is not complete */
  install(done: (refusal?: Error) => void, progressed?: () => void): void {
    if (this.#reception?.spool.isComplete !== true) {
      throw new LogError('STATE_STREAM_BAD', 'the snapshot from the leader is incomplete')
    }
    if (isSimulated()) assertInvariant(!this.#isInstalling, 'a snapshot is installed once')
    this.#isInstalling = true
    this.#reception.install(done, progressed)
  }

  /** An installation that has begun is not aborted: the snapshot is complete, and the ledger's next operation waits for it. */
  abort(): void {
    if (!this.#isInstalling) this.#reception?.spool.abort()
  }
}
