/**
 * Bounds the memory of all HTTP replies and streams that wait for their readers.
 *
 * 1. Above the bound, connections are closed at once, beginning with the one that has waited longest.
 * 2. Above a lower bound, those that have waited for `stalledMs` are closed.
 * 3. The last connection is spared, so a single reply of any size can be read.
 */
import type { Socket } from 'node:net'
import type { LogCode, LogSink } from '@quorate/server'

const stalledMs = 5_000
const stalledBytesMax = 64 * 1_048_576

type Reader = Pick<Socket, 'destroy' | 'destroyed' | 'once' | 'remoteAddress'>

interface Backlog {
  bytes: number
  readonly stall: NodeJS.Timeout
}

export class UnreadReplies {
  readonly #bytesMax: () => number
  readonly #log: LogSink<LogCode>
  /** The reader that has waited longest comes first. */
  readonly #backlogsByReader = new Map<Reader, Backlog>()
  readonly #known = new WeakSet<Reader>()
  #bytes = 0

  constructor(bytesMax: () => number, log: LogSink<LogCode>) {
    this.#bytesMax = bytesMax
    this.#log = log
  }

  /** Whether the lower bound is exceeded. New streams are refused then. */
  get isCrowded(): boolean {
    return this.#exceeds(Math.min(this.#bytesMax() / 2, stalledBytesMax))
  }

  /** Counts `bytes` until the returned function is called, once, or the connection closes. */
  hold(reader: Reader, bytes: number): () => void {
    if (reader.destroyed || bytes === 0) return () => {}
    const backlog = this.#backlogsByReader.get(reader) ?? this.#add(reader)
    backlog.bytes += bytes
    this.#bytes += bytes
    while (this.#exceeds(this.#bytesMax())) this.#close(this.#backlogsByReader.keys().next().value!)
    return () => {
      if (this.#backlogsByReader.get(reader) !== backlog) return
      backlog.bytes -= bytes
      this.#bytes -= bytes
      if (backlog.bytes === 0) this.#forget(reader)
    }
  }

  #exceeds(bytesMax: number): boolean {
    return this.#bytes > bytesMax && this.#backlogsByReader.size > 1
  }

  #add(reader: Reader): Backlog {
    if (!this.#known.has(reader)) reader.once('close', () => this.#forget(reader))
    this.#known.add(reader)
    const stall = setInterval(() => this.isCrowded && this.#close(reader), stalledMs).unref()
    const backlog = { bytes: 0, stall }
    this.#backlogsByReader.set(reader, backlog)
    return backlog
  }

  #close(reader: Reader): void {
    const message = `Closed the HTTP connection of a slow reader at ${reader.remoteAddress}, because unread replies and streams hold ${this.#bytes} bytes. A stream can resume from its last cursor.`
    this.#log.write({ level: 'warn', code: 'ADMIN_READER_SLOW', message })
    this.#forget(reader)
    reader.destroy()
  }

  #forget(reader: Reader): void {
    const backlog = this.#backlogsByReader.get(reader)
    clearInterval(backlog?.stall)
    this.#bytes -= backlog?.bytes ?? 0
    this.#backlogsByReader.delete(reader)
  }
}

declare module 'fastify' {
  interface FastifyInstance {
    readonly unreadReplies: UnreadReplies
  }
}
