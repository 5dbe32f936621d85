/** The framing of the client protocol: `int length · bytes`. */
import type { Readable } from 'node:stream'

export function frame(body: Uint8Array): Buffer {
  const framed = Buffer.allocUnsafe(4 + body.length)
  framed.writeInt32BE(body.length, 0)
  framed.set(body, 4)
  return framed
}

export class FrameReader {
  #pending: Buffer = Buffer.alloc(0)

  /** @returns the bodies of the frames that this chunk completes */
  push(chunk: Uint8Array): Buffer[] {
    const bodies: Buffer[] = []
    let bytes = Buffer.concat([this.#pending, chunk])
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readUInt32BE(0)) {
      const end = 4 + bytes.readUInt32BE(0)
      bodies.push(bytes.subarray(4, end))
      bytes = bytes.subarray(end)
    }
    this.#pending = bytes
    return bodies
  }
}

/** Calls `received` with the body of each frame, until the stream is destroyed. */
export function onFrames(stream: Readable, received: (body: Buffer) => void): void {
  const reader = new FrameReader()
  stream.on('data', (chunk: Buffer) => {
    for (const body of reader.push(chunk)) if (!stream.destroyed) received(body)
  })
}
