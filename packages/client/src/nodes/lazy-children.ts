/** A list of children whose names are decoded when they are iterated. */
import { statResponse } from '@quorate/protocol/client/client-records'
import type { Stat } from '@quorate/protocol/client/stat'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'

/** The result of `lazyChildren`. */
export interface LazyChildren {
  /** The names, in no particular order. Each iteration decodes them again. */
  readonly names: Iterable<string>
  readonly stat: Stat
}

/** Reads the reply to `getChildren2`. The result keeps the reader's bytes. */
export function readLazyChildren(reader: JuteReader): LazyChildren {
  const count = reader.readInt()
  const { bytes, position: start, end } = reader
  for (let i = 0; i < count; i++) reader.skipBuffer()
  const names = {
    *[Symbol.iterator]() {
      const list = new JuteReader(bytes, start, end)
      for (let i = 0; i < count; i++) yield list.readString() ?? ''
    },
  }
  return { names, stat: statResponse.decode(reader).stat }
}
