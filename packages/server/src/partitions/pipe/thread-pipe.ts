/**
 * One end of the pipe between two threads. It carries any number of links, and control messages in order with their bytes. What an
 * event writes to the links travels as one message:
 *
 *     batch = frame*
 *     frame = linkId:uint32 operation:uint8 count:uint32 [bytes]
 */
import type { MessagePort } from 'node:worker_threads'
import { type LinkWire, ThreadLink } from './thread-link.ts'

const Operation = { data: 0, taken: 1, closed: 2 } as const
const headerBytes = 9
const batchBytesMax = 131_072
/** Copying a shorter batch is cheaper than transferring its buffer. */
const transferBytesMin = 16_384

export interface ThreadPipeOptions<In> {
  /** A `MessagePort` or a `Worker`. */
  readonly port: Pick<MessagePort, 'postMessage'> & {
    on(event: 'message', listener: (message: In | Uint8Array) => void): unknown
  }
  /** Runs each event of a link. */
  readonly enter: (event: () => void) => void
  readonly received: (message: In) => void
}

export class ThreadPipe<In extends object, Out extends object> {
  readonly #options: ThreadPipeOptions<In>
  readonly #linkById = new Map<number, ThreadLink>()
  readonly #batch = new Uint8Array(batchBytesMax)
  readonly #view = new DataView(this.#batch.buffer)
  #length = 0
  #isFlushDue = false

  constructor(options: ThreadPipeOptions<In>) {
    this.#options = options
    options.port.on('message', (message) => {
      if (message instanceof Uint8Array) this.#deliver(message)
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
    this.#view.setUint32(this.#length, id)
    this.#view.setUint8(this.#length + 4, operation)
    this.#view.setUint32(this.#length + 5, count)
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
    const batch = this.#batch.slice(0, this.#length)
    this.#length = 0
    this.#options.port.postMessage(batch, batch.length < transferBytesMin ? [] : [batch.buffer])
  }

  #deliver(batch: Uint8Array): void {
    const view = new DataView(batch.buffer, batch.byteOffset)
    for (let at = 0; at < batch.length;) {
      // A link that this end has closed may still be written to by the other.
      const link = this.#linkById.get(view.getUint32(at))
      const operation = view.getUint8(at + 4)
      const count = view.getUint32(at + 5)
      at += headerBytes
      if (operation === Operation.taken) link?.peerTook(count)
      else if (operation === Operation.closed) link?.peerClosed()
      else {
        link?.peerWrote(batch.subarray(at, at + count))
        at += count
      }
    }
  }
}
