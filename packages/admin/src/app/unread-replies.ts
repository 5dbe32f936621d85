/**
 * Bounds the memory of all HTTP replies and streams that wait for their readers.
 *
 * 1. Above the bound, connections are closed at once, beginning with the one that has waited longest.
 * 2. Above a lower bound, those that have waited for `stalledMs` are closed.
 * 3. The last connection is spared, so a single reply of any size can be read.
 * 4. An array that several readers wait for counts once.
 */
import type { Socket } from 'node:net'
import type { LogSink } from '@quorate/server/logging/server-log'

const stalledMs = 5_000
/** One timer checks all readers, because most replies are read at once. */
const checkMs = 1_000
const stalledBytesMax = 64 * 1_048_576

type Reader = Pick<Socket, 'destroy' | 'destroyed' | 'once' | 'remoteAddress'>

interface Backlog {
  readonly holds: Set<{ readonly held: number | Uint8Array }>
  /** Counted in whole checks, so it is up to `checkMs` too high. */
  waitedMs: number
}

export class UnreadReplies {
  readonly #bytesMax: () => number
  readonly #log: LogSink
  /** The reader that has waited longest comes first. */
  readonly #backlogsByReader = new Map<Reader, Backlog>()
  readonly #known = new WeakSet<Reader>()
  readonly #holdCountByArray = new Map<Uint8Array, number>()
  #bytes = 0
  #checks: NodeJS.Timeout | undefined

  constructor(bytesMax: () => number, log: LogSink) {
    this.#bytesMax = bytesMax
    this.#log = log
  }

  /** Whether the lower bound is exceeded. New streams are refused then. */
  get isCrowded(): boolean {
    return this.#exceeds(Math.min(this.#bytesMax() / 2, stalledBytesMax))
  }

  /** Counts a number of bytes, or an array, until the returned function is called, once, or the connection closes. */
  hold(reader: Reader, held: number | Uint8Array): () => void {
    if (reader.destroyed || held === 0) return () => {}
    const backlog = this.#backlogsByReader.get(reader) ?? this.#add(reader)
    const hold = { held }
    backlog.holds.add(hold)
    this.#count(held, 1)
    while (this.#exceeds(this.#bytesMax())) this.#close(this.#backlogsByReader.keys().next().value!)
    return () => {
      if (this.#backlogsByReader.get(reader) !== backlog) return
      backlog.holds.delete(hold)
      this.#count(held, -1)
      if (backlog.holds.size === 0) this.#forget(reader)
    }
  }

  #count(held: number | Uint8Array, change: 1 | -1): void {
    if (typeof held === 'number') {
      this.#bytes += change * held
      return
    }
    const before = this.#holdCountByArray.get(held) ?? 0
    const after = before + change
    if (after === 0) this.#holdCountByArray.delete(held)
    else this.#holdCountByArray.set(held, after)
    if (before === 0 || after === 0) this.#bytes += change * held.length
  }

  #exceeds(bytesMax: number): boolean {
    return this.#bytes > bytesMax && this.#backlogsByReader.size > 1
  }

  #add(reader: Reader): Backlog {
    if (!this.#known.has(reader)) reader.once('close', () => this.#forget(reader))
    this.#known.add(reader)
    this.#checks ??= setInterval(() => this.#closeStalled(), checkMs).unref()
    const backlog: Backlog = { holds: new Set(), waitedMs: 0 }
    this.#backlogsByReader.set(reader, backlog)
    return backlog
  }

  #closeStalled(): void {
    for (const [reader, backlog] of this.#backlogsByReader) {
      backlog.waitedMs += checkMs
      if (backlog.waitedMs > stalledMs && this.isCrowded) this.#close(reader)
    }
    if (this.#backlogsByReader.size > 0) return
    clearInterval(this.#checks)
    this.#checks = undefined
  }

  #close(reader: Reader): void {
    const message = `Closed the HTTP connection of a slow reader at ${reader.remoteAddress}, because unread replies and streams hold ${this.#bytes} bytes. A stream can resume from its last cursor.`
    this.#log.write({ level: 'warn', code: 'ADMIN_READER_SLOW', message })
    this.#forget(reader)
    reader.destroy()
  }

  #forget(reader: Reader): void {
    const backlog = this.#backlogsByReader.get(reader)
    for (const { held } of backlog?.holds ?? []) this.#count(held, -1)
    this.#backlogsByReader.delete(reader)
  }
}

declare module 'fastify' {
  interface FastifyInstance {
    readonly unreadReplies: UnreadReplies
  }
}
