/**
 * The bodies of recent large replies. Clients that ask for the same one share its buffer, which their links send without a copy.
 *
 * 1. A body never changes.
 * 2. It knows nothing of permissions: the caller checks each reader first.
 */
import { spanEquals } from '@quorate/protocol/jute/bytes'

export interface SharedBody {
  readonly bytes: Uint8Array
  /** The replies with this body that their clients have yet to read. */
  readerCount: number
  /** Whether it has been asked for since the last tick. */
  isRecent: boolean
}

export class SharedReplies {
  readonly #bytesMax: number
  /** Oldest first. */
  readonly #bodiesByKey = new Map<string, SharedBody>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** The body under this key, if it ends with `ending`. */
  find(key: string, ending: Uint8Array): SharedBody | undefined {
    const body = this.#bodiesByKey.get(key)
    if (body === undefined || !endsWith(body.bytes, ending)) return undefined
    body.isRecent = true
    return body
  }

  /** The newest body stays, even if it exceeds the limit by itself. */
  add(key: string, bytes: Uint8Array): SharedBody {
    this.#remove(key)
    this.#bytes += bytes.length
    for (const oldest of this.#bodiesByKey.keys()) {
      if (this.#bytes <= this.#bytesMax) break
      this.#remove(oldest)
    }
    const body = { bytes, readerCount: 0, isRecent: true }
    this.#bodiesByKey.set(key, body)
    return body
  }

  /** A body with the same content, for a gateway, which has no tree to tell it what has changed. */
  like(bytes: Uint8Array): SharedBody {
    const key = `${bytes.length} ${bytes.subarray(-16).join()}`
    return this.find(key, bytes) ?? this.add(key, new Uint8Array(bytes))
  }

  ticked(): void {
    for (const [key, body] of this.#bodiesByKey)
      if (body.isRecent) body.isRecent = false
      else this.#remove(key)
  }

  #remove(key: string): void {
    this.#bytes -= this.#bodiesByKey.get(key)?.bytes.length ?? 0
    this.#bodiesByKey.delete(key)
  }
}

/** The shared bodies in the output of one connection, oldest first. */
export class UnreadBodies {
  readonly #parts: { readonly body: SharedBody; readonly start: number; readonly end: number }[] =
    []

  /** The offsets count the connection's output. */
  add(body: SharedBody, start: number, end: number): void {
    body.readerCount++
    this.#parts.push({ body, start, end })
  }

  /**
   * Forgets the bodies that end by this offset.
   * @returns the unread bytes of the others, less this connection's part of their memory
   */
  savedBytes(takenBytes: number): number {
    const parts = this.#parts
    while (parts.length > 0 && parts[0]!.end <= takenBytes) parts.shift()!.body.readerCount--
    let bytes = 0
    for (const { body, start, end } of parts)
      bytes += end - Math.max(start, takenBytes) - Math.ceil(body.bytes.length / body.readerCount)
    return bytes
  }
}

function endsWith(bytes: Uint8Array, ending: Uint8Array): boolean {
  const start = bytes.length - ending.length
  const own = new DataView(bytes.buffer, bytes.byteOffset + start)
  const other = new DataView(ending.buffer, ending.byteOffset)
  const wordsEnd = ending.length & ~3
  for (let at = 0; at < wordsEnd; at += 4)
    if (own.getInt32(at, true) !== other.getInt32(at, true)) return false
  return spanEquals(ending.subarray(wordsEnd), bytes, start + wordsEnd, bytes.length)
}
