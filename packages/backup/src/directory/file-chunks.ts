import type { DiskFile } from '@quorate/log/disk/disk'

const chunkBytesMax = 1_048_576

/** Each chunk overwrites the previous one, so a large file leaves no garbage. */
export function* chunksOf(file: DiskFile): Generator<Uint8Array> {
  const chunk = new Uint8Array(Math.min(file.size(), chunkBytesMax))
  for (
    let position = 0, length;
    (length = file.read(chunk, 0, chunk.length, position)) > 0;
    position += length
  )
    yield chunk.subarray(0, length)
}
