/**
 * Decides which frames may exceed `jute.maxbuffer`. With the flag `multi_read`, ClickHouse joins reads that it would otherwise send one by
 * one: 10,000 for an S3Queue table, and a block of about 65,000 for a KeeperMap table. It never splits a batch that is refused.
 *
 * 1. Only the multiRead of a client that has read Keeper's flags may be longer, so nothing longer reaches the leader or the log.
 * 2. The input that such clients have buffered is bounded in total. Only bytes that have arrived count, not declared lengths.
 */
import { OpCode, readInt32 } from '@quorate/protocol'
import { type Frame, RequestView } from '../front/request-view.ts'

export const batchBytesMax: number = 32 * 1_048_576
/** A batch is answered within one event-loop iteration. */
export const batchReadsMax = 262_144

/** The input buffer of one connection. */
export interface BatchInput {
  readonly keptLength: number
}

export class BatchReads {
  readonly #juteMaxBuffer: number
  readonly #totalBytesMax: number
  readonly #inputs = new Set<BatchInput>()

  constructor({
    juteMaxBuffer,
    totalBytesMax = 16 * batchBytesMax,
  }: {
    readonly juteMaxBuffer: number
    readonly totalBytesMax?: number
  }) {
    this.#juteMaxBuffer = juteMaxBuffer
    this.#totalBytesMax = totalBytesMax
  }

  /**
   * Checks a frame that exceeds `jute.maxbuffer`, each time that more of it has arrived.
   * @param arrived the input from the frame's length prefix on
   * @returns why the connection must be closed, or undefined
   */
  problemOf(input: BatchInput, arrived: Frame): string | undefined {
    const { bytes, start, end } = arrived
    const length = readInt32(bytes, start)
    const found = `A request of ${length} bytes exceeds jute.maxbuffer (${this.#juteMaxBuffer})`
    const isOtherType = end - start >= 12 && readInt32(bytes, start + 8) !== OpCode.multiRead
    if (isOtherType || length < 8 || length > batchBytesMax)
      return `${found}, and is not a multiRead of at most ${batchBytesMax} bytes`
    if (end - start - 4 >= length)
      return this.#hasValidReads({ bytes, start: start + 12, end: start + 4 + length })
        ? undefined
        : `${found}, and is malformed or has more than ${batchReadsMax} reads`
    return this.#totalBytesWith(input) > this.#totalBytesMax
      ? `${found}, and such requests of all clients already take ${this.#totalBytesMax} bytes`
      : undefined
  }

  /** The connection is closed. */
  forget(input: BatchInput): void {
    this.#inputs.delete(input)
  }

  #totalBytesWith(input: BatchInput): number {
    let bytes = 0
    for (const each of this.#inputs.add(input)) {
      bytes += each.keptLength
      if (each !== input && each.keptLength === 0) this.#inputs.delete(each)
    }
    return bytes
  }

  #hasValidReads({ bytes, start, end }: Frame): boolean {
    const view = new RequestView(this.#juteMaxBuffer).open(OpCode.multiRead, bytes, start, end)
    for (let count = 0; count <= batchReadsMax; count++)
      if (!view.next()) return view.malformation === undefined
    return false
  }
}
