import { concatBytes, readInt32 } from '@quorate/protocol/jute/bytes'

const nothing: Uint8Array = new Uint8Array(0)

/** Reassembles frames from a byte stream. */
export class FrameReader {
  #kept: Uint8Array = nothing

  /** The bytes of an incomplete frame. */
  get keptLength(): number {
    return this.#kept.length
  }

  /** Returns the frames that these bytes complete, without length prefixes. Frames may be views of `bytes`, which must not be modified. */
  push(bytes: Uint8Array): readonly Uint8Array[] {
    const all = this.#kept.length === 0 ? bytes : concatBytes([this.#kept, bytes])
    const frames: Uint8Array[] = []
    let at = 0
    while (all.length - at >= 4) {
      const end = at + 4 + readInt32(all, at)
      if (end > all.length) break
      frames.push(all.subarray(at + 4, end))
      at = end
    }
    this.#kept = at === all.length ? nothing : all.slice(at)
    return frames
  }
}
