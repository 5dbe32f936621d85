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
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { readUint32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { type LinkWire, ThreadLink } from './thread-link.ts'

/** The receiver changes `data` to `delivered`. */
const Operation = { data: 0, taken: 1, closed: 2, delivered: 3 } as const
const headerBytes = 9
const batchBytesMax = 131_072
/** Copying a shorter batch is cheaper than transferring its buffer. */
const transferBytesMin = 16_384
/** At each end, for its own buffers and for those of the other end. Further ones are left to the garbage collector. */
const spareCountMax = 16

/** A batch, and the buffers of earlier batches in the other direction. */
type Delivery = [batch: Uint8Array<ArrayBuffer>, ...returned: ArrayBuffer[]]

export interface ThreadPipeOptions<In> {
  readonly port: MessagePort
  /** Runs each event of a link. */
  readonly enter: (event: () => void) => void
  readonly received: (message: In) => void
}

export class ThreadPipe<In extends object, Out extends object> {
  readonly #options: ThreadPipeOptions<In>
  readonly #linkById = new Map<number, ThreadLink>()
  /** Received messages, including the one that is being delivered. */
  readonly #inbox: (In | Delivery)[] = []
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
    options.port.on('message', (message: In | Delivery) => {
      this.#inbox.push(message)
      this.#deliverInbox()
    })
  }

  /**
   * Passes on the bytes that only go to a socket, in the middle of another event. Everything else waits for the event loop, and the
   * bytes of each link stay in order.
   */
  forwardEarly(): void {
    if (this.#receiveWaiting()) setImmediate(() => this.#deliverInbox())
    const waitingIds = new Set<number>()
    for (const message of this.#inbox) {
      if (!Array.isArray(message)) continue
      const [batch] = message
      for (let at = 0; at < batch.length; at = frameEnd(batch, at)) {
        const id = readUint32(batch, at)
        if (batch[at + 4] !== Operation.data || waitingIds.has(id)) continue
        const bytes = batch.subarray(at + headerBytes, frameEnd(batch, at))
        if (this.#linkById.get(id)?.forwardEarly(bytes) === true)
          batch[at + 4] = Operation.delivered
        else waitingIds.add(id)
      }
    }
  }

  /** Delivers the last messages of a thread that has ended. */
  deliverAll(): void {
    this.#receiveWaiting()
    this.#deliverInbox()
  }

  send(message: Out): void {
    this.flush()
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
      if (this.#length + headerBytes + count > batchBytesMax) this.flush()
      this.#append(id, Operation.data, count)
      this.#batch.set(bytes.subarray(at, at + count), this.#length)
      this.#length += count
      at += count
    }
  }

  #append(id: number, operation: number, count: number): void {
    if (this.#length + headerBytes > batchBytesMax) this.flush()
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
    this.flush()
  }

  /** Sends the batch without waiting for the end of the event. */
  flush(): void {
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

  /** @returns whether the port had any messages */
  #receiveWaiting(): boolean {
    const { port } = this.#options
    const { length } = this.#inbox
    for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port))
      this.#inbox.push(next.message as In | Delivery)
    return this.#inbox.length > length
  }

  #deliverInbox(): void {
    for (let left = this.#inbox.length; left > 0; left--) {
      const message = this.#inbox[0]!
      if (Array.isArray(message)) this.#deliver(message)
      else this.#options.received(message)
      this.#inbox.shift()
    }
  }

  #deliver([batch, ...returned]: Delivery): void {
    this.#spares.push(...returned.slice(0, spareCountMax - this.#spares.length))
    this.#isBatchKept = false
    for (let at = 0; at < batch.length; at = frameEnd(batch, at)) {
      // A link that this end has closed may still be written to by the other.
      const link = this.#linkById.get(readUint32(batch, at))
      const operation = batch[at + 4]
      if (operation === Operation.taken) link?.peerTook(readUint32(batch, at + 5))
      else if (operation === Operation.closed) link?.peerClosed()
      else if (operation === Operation.data) {
        batch[at + 4] = Operation.delivered
        link?.peerWrote(batch.subarray(at + headerBytes, frameEnd(batch, at)))
      }
    }
    const isReusable = batch.length >= transferBytesMin && !this.#isBatchKept
    if (isReusable && this.#borrowed.length < spareCountMax) this.#borrowed.push(batch.buffer)
  }
}

function frameEnd(batch: Uint8Array, at: number): number {
  const hasBytes = batch[at + 4] === Operation.data || batch[at + 4] === Operation.delivered
  return at + headerBytes + (hasBytes ? readUint32(batch, at + 5) : 0)
}
