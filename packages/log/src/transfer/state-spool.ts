/**
 * Writes the stream of a SNAP to a snapshot file: the header, the image as received, the tail that a Quorate leader appends, and seals.
 *
 * 1. Only the `.tmp` file is touched. After a crash, the next start removes it (ZOOKEEPER-2872).
 * 2. The file is never closed while a write is in flight.
 * 3. After a disk failure or {@link StateSpool.abort}, no further writes or callbacks happen.
 *
 * A snapshot from an Apache ZooKeeper leader gets no digest section, because its image may contain effects of later transactions.
 */
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Disk, Done } from '../disk/disk.ts'
import { asError, LogError } from '../log-error.ts'
import { LongFile } from '../disk/long-file.ts'
import {
  snapshotDigestVersion,
  writeSeal,
  writeSnapshotHeader,
} from '../snapshot/snapshot-format.ts'
import { StateStreamScanner, type StateTailPlace } from './state-stream-scanner.ts'
import { handOver } from '../disk/steps.ts'

export interface StateSpoolOptions {
  readonly disk: Disk
  /** The version-2 folder of dataDir. */
  readonly directory: string
  readonly zxid: Zxid
  /** Unique among the spools of one process, because the previous spool may still have a write in flight when this one starts. */
  readonly attempt: number
  /** Whether to store the write results that a Quorate leader appends to the snapshot; see SnapshotWriter. Default true. */
  readonly keepsTail?: boolean
  /** Called at most once, when the disk fails. */
  failed(error: Error): void
}

export class StateSpool {
  readonly path: string
  /** Called when all queued bytes have been written. */
  onDrained: (() => void) | undefined
  readonly #options: StateSpoolOptions
  readonly #scanner = new StateStreamScanner()
  /** Whether the sections that precede the outcome entries have been queued. */
  #isTailBegun = false
  #file: LongFile | undefined
  #queue: Uint8Array[] = []
  #queuedBytes = 0
  #isWriting = false
  #adler = 1
  /** True during a push. Suppresses `onDrained`: the caller sees from {@link queuedBytes} whether all was written synchronously. */
  #isPushing = false
  #isOver = false
  #isAborted = false
  #hasFailed = false
  /** Runs once the in-flight write and all queued writes have completed. */
  #afterWrites: (() => void) | undefined

  constructor(options: StateSpoolOptions) {
    this.#options = options
    // Recovery removes files with such a name, and it cannot collide with the temporary name of a local snapshot.
    const name = `snapshot.${formatZxid(options.zxid)}.received-${options.attempt}.tmp`
    this.path = `${options.directory}/${name}`
    this.#append(writeSnapshotHeader)
  }

  /** Bytes received but not yet written. */
  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** Whether the whole stream has been received. */
  get isComplete(): boolean {
    return this.#scanner.isComplete
  }

  /**
   * Copies and queues `bytes[start, end)`, so the caller may reuse them.
   * @returns the offset just after the stream if it is complete, otherwise −1
   * @throws LogError STATE_STREAM_BAD
   */
  push(bytes: Uint8Array, start: number, end: number): number {
    if (this.#scanner.isComplete) {
      throw new LogError('STATE_STREAM_BAD', 'the snapshot from the leader has already ended')
    }
    const { imageBytes, takenBytes } = this.#scanner
    const streamEnd = this.#scanner.scan(bytes, start, end)
    this.#isPushing = true
    this.#enqueue(bytes, start, start + this.#scanner.imageBytes - imageBytes)
    if (this.#options.keepsTail ?? true)
      this.#takeTail(bytes, { start, end, origin: start - takenBytes })
    this.#isPushing = false
    return streamEnd
  }

  /** @param origin where the stream's first byte would be in `bytes` */
  #takeTail(
    bytes: Uint8Array,
    {
      start,
      end,
      origin,
    }: { readonly start: number; readonly end: number; readonly origin: number },
  ): void {
    const { tail } = this.#scanner
    if (tail === undefined) return
    if (!this.#isTailBegun) {
      this.#isTailBegun = true
      this.#beginTail(tail)
    }
    const from = Math.max(start, origin + tail.start)
    this.#enqueue(bytes, from, Math.max(from, Math.min(end, origin + tail.end)))
  }

  /** Queues everything between the image and the outcome entries: seals, the digest and zxid sections, and the outcomes header. */
  #beginTail({ digest, head }: StateTailPlace): void {
    const { zxid } = this.#options
    const seal = (writer: JuteWriter): void => writeSeal(writer, this.#adler)
    this.#append(seal)
    this.#append((writer) => {
      writer.writeLong(zxid)
      writer.writeInt(snapshotDigestVersion)
      writer.writeHalves(digest.high, digest.low)
    })
    this.#append(seal)
    this.#append((writer) => writer.writeLong(zxid))
    this.#append(seal)
    this.#append((writer) => writer.writeBytes(head))
  }

  #append(write: (writer: JuteWriter) => void): void {
    const writer = new JuteWriter(32)
    write(writer)
    this.#enqueue(writer.bytes, 0, writer.position)
  }

  /** Appends the final seal, then fsyncs and closes the file. Does not fsync the directory. The stream must be complete. */
  seal(done: () => void): void {
    this.#append((writer) => writeSeal(writer, this.#adler))
    this.#whenWritten(() => this.#sync(done))
  }

  /** Abandons the transfer and removes the file. Do not call it once the file is sealed. */
  abort(): void {
    if (this.#isOver) return
    this.#isAborted = true
    this.#queue = []
    this.#queuedBytes = 0
    this.onDrained = undefined
    this.#whenWritten(() => {
      this.#isOver = true
      this.#attempt(() => {
        this.#closeFile()
        this.#removeFile()
      })
    })
  }

  #enqueue(bytes: Uint8Array, start: number, end: number): void {
    if (end === start || this.#isOver) return
    const copy = bytes.slice(start, end)
    this.#adler = adler32(this.#adler, copy, 0, copy.length)
    this.#queue.push(copy)
    this.#queuedBytes += copy.length
    if (!this.#isWriting) this.#writeNext()
  }

  #writeNext(): void {
    if (this.#queue.length === 0) return this.#drained()
    // Write all pieces together. Thousands may arrive during an fsync, and with a synchronous disk each write would nest another call.
    const pieces = this.#queue.splice(0)
    const next = pieces.length === 1 ? pieces[0]! : concatBytes(pieces)
    this.#isWriting = true
    const written = this.#guarded(() => {
      this.#isWriting = false
      this.#queuedBytes = Math.max(0, this.#queuedBytes - next.length)
      this.#writeNext()
    })
    handOver((done) => this.#open().write(next, done), written)
  }

  #open(): LongFile {
    this.#file ??= new LongFile(this.#options.disk.openForWrite(this.path, { truncate: true }))
    return this.#file
  }

  #drained(): void {
    const after = this.#afterWrites
    this.#afterWrites = undefined
    if (after !== undefined) after()
    else if (!this.#isPushing) this.onDrained?.()
  }

  #whenWritten(run: () => void): void {
    this.#afterWrites = run
    if (!this.#isWriting) this.#drained()
  }

  #sync(done: () => void): void {
    const synced = this.#guarded(() => {
      this.#isOver = true
      if (this.#attempt(() => this.#closeFile())) done()
    })
    handOver((handed) => this.#open().sync(handed), synced)
  }

  #closeFile(): void {
    const file = this.#file
    this.#file = undefined
    file?.close()
  }

  /** Closes the file after a failure. The next start removes it, but a running process would hold its disk space while it is open. */
  #closeAfterFailure(): void {
    try {
      this.#closeFile()
    } catch {
      // The disk has already failed, and the failure is reported only once.
    }
  }

  /** The file may already be gone: a recovery that ran in the meantime removes temporary files as crash leftovers. */
  #removeFile(): void {
    const { disk, directory } = this.#options
    if (disk.list(directory).some((name) => `${directory}/${name}` === this.path))
      disk.remove(this.path)
  }

  /** Runs `run` on success, and after an abort also on error: the write is no longer needed, and another snapshot may be installing. */
  #guarded(run: () => void): Done {
    return (error) => (error === undefined || this.#isAborted ? run() : this.#fail(error))
  }

  /** Runs a disk operation and returns whether it succeeded. */
  #attempt(run: () => void): boolean {
    try {
      run()
      return true
    } catch (error) {
      this.#fail(asError(error))
      return false
    }
  }

  #fail(error: Error): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#isOver = true
    this.#queue = []
    this.#closeAfterFailure()
    this.#options.failed(error)
  }
}
