/**
 * Judges the requests of ClickHouse that exceed `jute.maxbuffer`. ClickHouse never splits a batch, and never resumes a session. It sends an
 * INSERT into a KeeperMap table as one multi, and reads about 65,000 rows with one multiRead.
 *
 * 1. A multi may be as long as a transaction that Apache ZooKeeper still reads, so every member can log it.
 * 2. No path or value in a request may exceed `jute.maxbuffer`, so other clients can read every node.
 * 3. The input that such clients have buffered is bounded in total. Only bytes that have arrived count, not declared lengths.
 * 4. Any other long request loses its body, and then fails with BadArguments. ClickHouse does not retry that, and keeps its session.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { txnBytesMax } from '@quorate/tree/prepare/request-context'
import { operationOf } from '../front/operations.ts'
import { type Frame, RequestView } from '../front/request-view.ts'

export const batchBytesMax: number = 32 * 1_048_576
/** A batch is answered within one event-loop iteration. */
export const batchOperationsMax = 262_144

/** The xid and the type. */
const headerBytes = 8

/** The input buffer of one connection. */
export interface LongInput {
  readonly keptLength: number
}

/** Whether a request of ClickHouse with this type and length has lost its body. */
export function hasLostBody(type: number, lengthBytes: number): boolean {
  return lengthBytes === headerBytes && operationOf(type).paths !== 'none'
}

export class LongRequests {
  readonly #juteMaxBuffer: number
  readonly #totalBytesMax: number
  readonly #inputs = new Set<LongInput>()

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
   * @returns why the request is refused, or undefined
   */
  problemOf(input: LongInput, arrived: Frame): string | undefined {
    const { bytes, start, end } = arrived
    if (end - start < 4 + headerBytes) return undefined
    const length = readInt32(bytes, start)
    const type = readInt32(bytes, start + 8)
    const lengthMax = this.#lengthMaxOf(type)
    const found = `A request of ${length} bytes`
    if (length > lengthMax) return `${found} exceeds the limit of ${lengthMax} for its type`
    if (end - start - 4 >= length)
      return this.#isValidBatch({ bytes, start: start + 4, end: start + 4 + length })
        ? undefined
        : `${found} is malformed, or has over ${batchOperationsMax} operations or a field above jute.maxbuffer (${this.#juteMaxBuffer})`
    return this.#totalBytesWith(input) > this.#totalBytesMax
      ? `${found} does not fit, because the long requests of all clients take ${this.#totalBytesMax} bytes`
      : undefined
  }

  /** The connection is closed. */
  forget(input: LongInput): void {
    this.#inputs.delete(input)
  }

  #lengthMaxOf(type: number): number {
    if (type === OpCode.multiRead) return Math.max(batchBytesMax, this.#juteMaxBuffer)
    return type === OpCode.multi ? txnBytesMax(this.#juteMaxBuffer) : this.#juteMaxBuffer
  }

  #totalBytesWith(input: LongInput): number {
    let bytes = 0
    for (const each of this.#inputs.add(input)) {
      bytes += each.keptLength
      if (each !== input && each.keptLength === 0) this.#inputs.delete(each)
    }
    return bytes
  }

  #isValidBatch({ bytes, start, end }: Frame): boolean {
    const view = new RequestView(this.#juteMaxBuffer).openFrame(bytes, start, end)
    for (let count = 0; count <= batchOperationsMax; count++)
      if (!view.next()) return view.malformation === undefined
    return false
  }
}
