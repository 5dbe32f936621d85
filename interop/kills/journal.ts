/** Reads a worker's journal as the file grows. */
import { closeSync, openSync, readSync } from 'node:fs'
import type { JournalEntry, WorkerEvent } from './events.ts'

const chunkBytes = 1 << 16

/** A lock that a worker believes it holds. */
export interface HeldNow {
  readonly lock: string
  readonly path: string
}

export class Journal {
  readonly entries: JournalEntry[] = []
  readonly #file: string
  readonly #held = new Map<string, HeldNow>()
  readonly #releasedAtUs = new Map<string, number>()
  readonly #last = new Map<WorkerEvent['type'], WorkerEvent>()
  #position = 0
  #rest: Buffer = Buffer.alloc(0)

  constructor(file: string) {
    this.#file = file
  }

  /** Reads the new lines. A line that a kill truncated stays unread. */
  read(): void {
    let fd: number
    try {
      fd = openSync(this.#file, 'r')
    } catch {
      return
    }
    try {
      const chunk = Buffer.alloc(chunkBytes)
      for (let length = -1; length !== 0; this.#position += length) {
        length = readSync(fd, chunk, 0, chunkBytes, this.#position)
        this.#rest = Buffer.concat([this.#rest, chunk.subarray(0, length)])
      }
    } finally {
      closeSync(fd)
    }
    const end = this.#rest.lastIndexOf(0x0a)
    const lines = this.#rest.subarray(0, end + 1).toString('utf8')
    this.#rest = this.#rest.subarray(end + 1)
    for (const line of lines.split('\n'))
      if (line !== '') this.#note(JSON.parse(line) as JournalEntry)
  }

  /** The locks that were granted and not released. */
  get held(): readonly HeldNow[] {
    return [...this.#held.values()]
  }

  /** When the worker last released this lock. */
  releasedAtUs(lock: string): number | undefined {
    return this.#releasedAtUs.get(lock)
  }

  /** The last event of this type. */
  readonly last = <T extends WorkerEvent['type']>(
    type: T,
  ): Extract<WorkerEvent, { readonly type: T }> | undefined =>
    this.#last.get(type) as Extract<WorkerEvent, { readonly type: T }> | undefined

  #note(entry: JournalEntry): void {
    const { atUs, event } = entry
    this.entries.push(entry)
    this.#last.set(event.type, event)
    if (event.type === 'granted') this.#held.set(event.path, event)
    else if (event.type === 'gaveBack') {
      const held = this.#held.get(event.path)
      if (held !== undefined) this.#releasedAtUs.set(held.lock, atUs)
      this.#held.delete(event.path)
    } else if (event.type === 'began') {
      this.#held.clear()
      this.#last.delete('rested')
    }
  }
}
