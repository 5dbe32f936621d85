/**
 * The values that one change stream has received and not yet sent.
 *
 * 1. Equal long values of all streams are one array, which is forgotten when the last stream has sent it or has ended.
 * 2. While the stream waits for its reader, all its values count as unread, including those that arrive meanwhile.
 */
import { crc32 } from 'node:zlib'
import type { ValueCodec } from '@quorate/client'
import type { EventStream } from '../event-stream.ts'

type Value = Uint8Array | null

interface SharedValue {
  readonly bytes: Uint8Array
  readonly checksum: number
  useCount: number
}

const sharedBytesMin = 8_192
const sharedByChecksum = new Map<number, SharedValue>()

export class UnsentValues implements ValueCodec<Value> {
  readonly #events: Pick<EventStream, 'drained' | 'hold'>
  /** In the order of the stream. */
  readonly #long: SharedValue[] = []
  #shortBytes = 0
  /** Undefined unless the stream waits. */
  #releases: (() => void)[] | undefined

  constructor(events: Pick<EventStream, 'drained' | 'hold'>) {
    this.#events = events
  }

  encode(value: Value): Value {
    return value
  }

  decode(view: Value): Value {
    if (view === null) return null
    const shared = view.length < sharedBytesMin ? undefined : share(view)
    if (shared === undefined) this.#shortBytes += view.length
    else this.#long.push(shared)
    this.#releases?.push(this.#events.hold(shared?.bytes ?? view.length))
    return shared?.bytes ?? new Uint8Array(view)
  }

  /** See {@link EventStream.drained}. */
  async drained(otherBytes: number): Promise<void> {
    const releases = (this.#releases = this.#long.map(({ bytes }) => this.#events.hold(bytes)))
    try {
      await this.#events.drained(otherBytes + this.#shortBytes)
    } finally {
      this.#releases = undefined
      for (const release of releases) release()
    }
  }

  /** @param value the oldest one */
  sent(value: Uint8Array): void {
    if (value.length < sharedBytesMin) this.#shortBytes -= value.length
    else unshare(this.#long.shift()!)
  }

  clear(): void {
    for (const shared of this.#long.splice(0)) unshare(shared)
  }
}

function share(view: Uint8Array): SharedValue {
  const checksum = crc32(view)
  let shared = sharedByChecksum.get(checksum)
  if (shared === undefined || Buffer.compare(shared.bytes, view) !== 0)
    sharedByChecksum.set(
      checksum,
      (shared = { bytes: new Uint8Array(view), checksum, useCount: 0 }),
    )
  shared.useCount++
  return shared
}

function unshare(shared: SharedValue): void {
  if (--shared.useCount === 0 && sharedByChecksum.get(shared.checksum) === shared)
    sharedByChecksum.delete(shared.checksum)
}
