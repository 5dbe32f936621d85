/**
 * Writes a snapshot in slices, so that no event-loop iteration takes long. The driver calls {@link SnapshotWriter.step} again after each
 * `done`, and runs other work in between.
 *
 * 1. The file gets its final name only when all of it is durable. A crash leaves a `.tmp` file, never a partial snapshot.
 * 2. The image is closed when the last slice has been encoded, and on any failure.
 *
 * Compatibility: Apache ZooKeeper writes periodic snapshots in place and without an fsync, so a crash can leave a partial one.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Compressor } from './compression.ts'
import { writeCutSection } from './cut-section.ts'
import { snapshotName } from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { asError, LogError } from '../log-error.ts'
import { inBackground } from '../disk/background.ts'
import { inSteps, type Step } from '../disk/steps.ts'
import { LongFile } from '../disk/long-file.ts'
import { OutcomeSection } from './outcome-section.ts'
import { snapshotDigestVersion, writeSeal, writeSnapshotHeader } from './snapshot-format.ts'

export interface SnapshotWriterOptions {
  /** `digest.enabled` */
  readonly writesDigest: boolean
  /** `serializeLastProcessedZxid.enabled` */
  readonly writesLastZxid: boolean
  /** If set, the file is `snapshot.<zxid>.gz`. */
  readonly gzip: Compressor | undefined
  /** If set and `gzip` is not, the file is `snapshot.<zxid>.snappy`. */
  readonly snappy?: Compressor | undefined
  /** The file's name. Default: `snapshot.<zxid>`, which recovery loads. */
  readonly fileName?: string | undefined
  /** The content of the cut section, for the backup of a partitioned ensemble. It requires the digest and the last zxid. */
  readonly cut?: Uint8Array | undefined
  /** The approximate number of bytes that one call of `step` encodes. */
  readonly sliceBytes: number
}

export const snapshotWriterDefaults: SnapshotWriterOptions = {
  writesDigest: true,
  writesLastZxid: true,
  gzip: undefined,
  sliceBytes: 256 * 1_024,
}

/** Keeps one step short, for a server that is busy with other work. */
export interface StepLimits {
  /** Replaces {@link SnapshotWriterOptions.sliceBytes}. */
  readonly sliceBytes: number
  /** The step ends with an fsync if this many bytes have been written since the last one. */
  readonly unsyncedBytesMax: number
}

/** Called with an error, with false if more steps are needed, or with true once the snapshot is complete. */
export type StepDone = (error: Error | undefined, isFinished: boolean) => void

export class SnapshotWriter {
  readonly path: string
  readonly #disk: Disk
  readonly #directory: string
  readonly #image: SnapshotImage
  readonly #options: SnapshotWriterOptions
  readonly #writer: JuteWriter
  #file: LongFile | undefined
  /** True from the creation of the temporary file until its rename, even after it is closed. */
  #hasTemporaryFile = false
  #writtenBytes = 0
  #adler = 1
  /** The number of bytes in the writer's buffer that the checksum already covers. */
  #summed = 0
  /** Set once everything before the outcomes section is encoded. */
  #outcomes: OutcomeSection | undefined
  #isEncoded = false
  #isOver = false
  #isRevoked = false

  /** @param directory the version-2 folder of dataDir, which must exist */
  constructor(
    disk: Disk,
    directory: string,
    image: SnapshotImage,
    options: Partial<SnapshotWriterOptions> = {},
  ) {
    this.#disk = disk
    this.#directory = directory
    this.#image = image
    this.#options = { ...snapshotWriterDefaults, ...options }
    const { gzip, snappy } = this.#options
    const compression = gzip !== undefined ? 'gz' : snappy !== undefined ? 'snappy' : 'none'
    this.path = `${directory}/${options.fileName ?? snapshotName(image.zxid, compression)}`
    this.#writer = new JuteWriter(this.#options.sliceBytes + 4_096)
  }

  /** Bytes of the file so far. */
  get writtenBytes(): number {
    return this.#writtenBytes
  }

  /**
   * Encodes and writes the next slice, or finishes the file. Do not call it again before `done`.
   * @throws InvariantError if the tree is inconsistent. It is thrown, not passed to `done`, because it must stop the server.
   */
  step(done: StepDone, limits?: StepLimits): void {
    try {
      if (this.#isEncoded) this.#publish(done)
      else this.#writeSlice(done, limits)
    } catch (error) {
      if (!(error instanceof InvariantError)) return this.#fail(asError(error), done)
      this.abort()
      throw error
    }
  }

  /**
   * Prevents the rename to the final name, even by a step in flight, because the snapshot's contents are about to be dropped from the
   * ledger. The caller must abort the writer once that step has finished, and wait for a rename that the disk's background has
   * already begun.
   */
  revoke(): void {
    this.#isRevoked = true
  }

  /** Closes the image and removes the temporary file, if the disk allows. Does nothing if the writer has already finished. */
  abort(): void {
    if (this.#isOver) return
    this.#isOver = true
    if (!this.#isEncoded) this.#image.close()
    try {
      this.#closeFile()
    } catch {
      // Some disks report that they are full only on close. The file's contents are no longer needed.
    }
    // If the removal fails, the next start repeats it.
    if (this.#hasTemporaryFile) inBackground(this.#disk, ['remove', this.#temporaryPath], () => {})
  }

  /** Closes the file at most once: a file counts as closed even if closing it failed. */
  #closeFile(): void {
    const file = this.#file
    this.#file = undefined
    file?.close()
  }

  get #temporaryPath(): string {
    return `${this.path}.tmp`
  }

  #writeSlice(done: StepDone, limits: StepLimits | undefined): void {
    const writer = this.#writer.clear()
    this.#summed = 0
    if (this.#file === undefined) writeSnapshotHeader(writer)
    const hasMore = this.#encodeSlice((limits ?? this.#options).sliceBytes)
    if (!hasMore) {
      this.#isEncoded = true
      this.#image.close()
    } else this.#sum()
    const proceed: Done = (error) => {
      this.#writtenBytes = this.#file?.position ?? 0
      if (error === undefined) done(undefined, false)
      else this.#fail(error, done)
    }
    const write: Step = (written) =>
      this.#compress(!hasMore, (error, bytes) => {
        if (error !== undefined || bytes.length === 0) written(error)
        else this.#file!.write(bytes, written, limits?.unsyncedBytesMax)
      })
    inSteps([(opened) => this.#openFile(opened), write], proceed)
  }

  #openFile(done: Done): void {
    if (this.#file !== undefined) return done()
    inBackground(
      this.#disk,
      ['openForWrite', this.#temporaryPath, { truncate: true }],
      (error, file) => {
        this.#file = file && new LongFile(file)
        this.#hasTemporaryFile = file !== undefined
        done(error)
      },
    )
  }

  /** @returns whether there is more */
  #encodeSlice(sliceBytes: number): boolean {
    const writer = this.#writer
    if (this.#outcomes === undefined) {
      if (this.#image.writeNext(writer, sliceBytes)) return true
      this.#writeSections()
      if (!this.#hasOutcomes) return false
      this.#outcomes = new OutcomeSection(this.#image.outcomes!)
      return true
    }
    if (this.#outcomes.writeNext(writer, sliceBytes)) return true
    writeSeal(writer, this.#sum())
    return false
  }

  /** Write results are stored only if the digest and zxid sections precede them. A reader would otherwise mistake them for one of those. */
  get #hasOutcomes(): boolean {
    const { writesDigest, writesLastZxid } = this.#options
    const { outcomes, zxid } = this.#image
    return writesDigest && writesLastZxid && outcomes !== undefined && zxid > 0
  }

  #writeSections(): void {
    const writer = this.#writer
    const { zxid, digest } = this.#image
    writeSeal(writer, this.#sum())
    if (this.#options.writesDigest) {
      writer.writeLong(zxid)
      writer.writeInt(snapshotDigestVersion)
      // At zxid 0, Apache ZooKeeper treats the digest as unknown and writes 0.
      if (zxid === 0) writer.writeLong(0)
      else writer.writeHalves(digest.high, digest.low)
      writeSeal(writer, this.#sum())
    }
    if (this.#options.writesLastZxid) {
      writer.writeLong(zxid)
      writeSeal(writer, this.#sum())
    }
    if (this.#options.cut !== undefined) {
      writeCutSection(writer, this.#options.cut)
      writeSeal(writer, this.#sum())
    }
  }

  #sum(): number {
    const { bytes, position } = this.#writer
    this.#adler = adler32(this.#adler, bytes, this.#summed, position)
    this.#summed = position
    return this.#adler
  }

  #compress(isLast: boolean, done: (error: Error | undefined, bytes: Uint8Array) => void): void {
    const { bytes, position } = this.#writer
    const compressor = this.#options.gzip ?? this.#options.snappy
    if (compressor === undefined) done(undefined, bytes.subarray(0, position))
    else compressor.compress(bytes, 0, position, isLast, done)
  }

  #publish(done: StepDone): void {
    const rename: Step = (renamed) => {
      this.#closeFile()
      if (this.#isRevoked) throw new LogError('SNAPSHOT_REVOKED', 'the snapshot was cancelled')
      inBackground(this.#disk, ['rename', this.#temporaryPath, this.path], renamed)
    }
    const syncName: Step = (synced) => {
      this.#hasTemporaryFile = false
      this.#disk.syncNames(this.#directory, synced)
    }
    inSteps([(synced) => this.#file!.sync(synced), rename, syncName], (error) => {
      if (error !== undefined) return this.#fail(error, done)
      this.#isOver = true
      done(undefined, true)
    })
  }

  #fail(error: Error, done: StepDone): void {
    this.abort()
    done(error, false)
  }
}

/**
 * Writes a whole snapshot without pausing, as a starting server does. Steps that complete synchronously run in a loop, because one nested
 * call per slice would overflow the stack on a large tree.
 */
export function writeSnapshot(writer: SnapshotWriter, done: Done): void {
  let isStepping = true
  while (isStepping) {
    isStepping = false
    let hasReturned = false
    writer.step((error, isFinished) => {
      if (error !== undefined || isFinished) done(error)
      else if (hasReturned) writeSnapshot(writer, done)
      else isStepping = true
    })
    hasReturned = true
  }
}
