/**
 * One end of the pipe between two threads. It carries any number of links, and control messages in order with their bytes. What an
 * event writes to the links travels as one message:
 *
 *     batch = frame*
 *     frame = linkId:uint32 operation:uint8 count:uint32 [bytes]
 *
 * A long batch moves with its buffer, which returns with a later batch. A new buffer for each would cause a full garbage collection
 * several times a second.
 */
import type { MessagePort } from 'node:worker_threads'
import { readUint32, writeInt32 } from '@quorate/protocol'
import { type LinkWire, ThreadLink } from './thread-link.ts'

const Operation = { data: 0, taken: 1, closed: 2 } as const
const headerBytes = 9
const batchBytesMax = 131_072
/** Copying a shorter batch is cheaper than transferring its buffer. */
const transferBytesMin = 16_384
/** At each end, for its own buffers and for those of the other end. Further ones are left to the garbage collector. */
const spareCountMax = 16

/** A batch, and the buffers of earlier batches in the other direction. */
type Delivery = [batch: Uint8Array<ArrayBuffer>, ...returned: ArrayBuffer[]]

export interface ThreadPipeOptions<In> {
  /** A `MessagePort` or a `Worker`. */
  readonly port: Pick<MessagePort, 'postMessage'> & {
    on(event: 'message', listener: (message: In | Delivery) => void): unknown
  }
  /** Runs each event of a link. */
  readonly enter: (event: () => void) => void
  readonly received: (message: In) => void
}

export class ThreadPipe<In extends object, Out extends object> {
  readonly #options: ThreadPipeOptions<In>
  readonly #linkById = new Map<number, ThreadLink>()
  readonly #spares: ArrayBuffer[] = []
  readonly #borrowed: ArrayBuffer[] = []
  #batch = new Uint8Array(batchBytesMax)
  /** Whether a link has kept bytes of the batch that is being delivered. */
  #isBatchKept = false
  #length = 0
  #isFlushDue = false

  constructor(options: ThreadPipeOptions<In>) {
    this.#options = options
    // The first transfer of a buffer makes V8 discard the thread's optimised code, so it should not happen under load. Typed arrays are
    // slightly slower from then on, so only a thread with a pipe does this.
    new ArrayBuffer(1).transfer()
    options.port.on('message', (message) => {
      if (Array.isArray(message)) this.#deliver(message)
      else options.received(message)
    })
  }

  send(message: Out): void {
    this.#flush()
    this.#options.port.postMessage(message)
  }

  /** Creates this end of a link. The other end is created with the same ID, before the first bytes are sent to it. */
  open(id: number): ThreadLink {
    const wire: LinkWire = {
      enter: this.#options.enter,
      sendData: (bytes, start, end) => this.#appendData(id, bytes, start, end),
      sendTaken: (count) => this.#append(id, Operation.taken, count),
      sendClosed: () => this.#append(id, Operation.closed, 0),
      keep: () => (this.#isBatchKept = true),
      forget: () => this.#linkById.delete(id),
    }
    const link = new ThreadLink(wire)
    this.#linkById.set(id, link)
    return link
  }

  /** The other thread has ended. */
  closeLinks(): void {
    for (const link of this.#linkById.values()) link.destroy()
  }

  #appendData(id: number, bytes: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end;) {
      const count = Math.min(end - at, batchBytesMax - headerBytes)
      if (this.#length + headerBytes + count > batchBytesMax) this.#flush()
      this.#append(id, Operation.data, count)
      this.#batch.set(bytes.subarray(at, at + count), this.#length)
      this.#length += count
      at += count
    }
  }

  #append(id: number, operation: number, count: number): void {
    if (this.#length + headerBytes > batchBytesMax) this.#flush()
    writeInt32(this.#batch, this.#length, id)
    this.#batch[this.#length + 4] = operation
    writeInt32(this.#batch, this.#length + 5, count)
    this.#length += headerBytes
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(this.#eventEnded)
  }

  readonly #eventEnded = (): void => {
    this.#isFlushDue = false
    this.#flush()
  }

  #flush(): void {
    if (this.#length === 0) return
    const { port } = this.#options
    const batch = this.#batch.subarray(0, this.#length)
    const returned = this.#borrowed.splice(0)
    this.#length = 0
    if (batch.length < transferBytesMin)
      return port.postMessage([batch.slice(), ...returned] satisfies Delivery, returned)
    this.#batch = new Uint8Array(this.#spares.pop() ?? new ArrayBuffer(batchBytesMax))
    port.postMessage([batch, ...returned] satisfies Delivery, [batch.buffer, ...returned])
  }

  #deliver([batch, ...returned]: Delivery): void {
    this.#spares.push(...returned.slice(0, spareCountMax - this.#spares.length))
    this.#isBatchKept = false
    for (let at = 0; at < batch.length;) {
      // A link that this end has closed may still be written to by the other.
      const link = this.#linkById.get(readUint32(batch, at))
      const operation = batch[at + 4]
      const count = readUint32(batch, at + 5)
      at += headerBytes
      if (operation === Operation.taken) link?.peerTook(count)
      else if (operation === Operation.closed) link?.peerClosed()
      else {
        link?.peerWrote(batch.subarray(at, at + count))
        at += count
      }
    }
    const isReusable = batch.length >= transferBytesMin && !this.#isBatchKept
    if (isReusable && this.#borrowed.length < spareCountMax) this.#borrowed.push(batch.buffer)
  }
}
