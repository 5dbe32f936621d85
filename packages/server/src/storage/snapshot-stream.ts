/** Encodes a snapshot straight into a download, for a server that cannot write the file. It holds one slice in memory. */
import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import type { Disk, DiskFile } from '@quorate/log/disk/disk'
import { SnapshotWriter, type SnapshotWriterOptions } from '@quorate/log/snapshot/snapshot-writer'
import { replyOf } from '@quorate/log/disk/background'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'

/** The image of a partitioned ensemble must fetch each slice before it is encoded. */
type StreamedImage = SnapshotImage & { fill?(): Promise<unknown> }

/** The stream runs at its reader's pace, and closes the image when it ends or is destroyed. */
export function snapshotStream(
  image: StreamedImage,
  options: Partial<Pick<SnapshotWriterOptions, 'writesDigest' | 'cut'>>,
): Readable {
  const slices: Buffer[] = []
  const writer = new SnapshotWriter(diskInto(slices), '', image, {
    ...options,
  })
  async function* encode(): AsyncGenerator<Buffer> {
    for (let isFinished = false; !isFinished;) {
      await image.fill?.()
      await setImmediate()
      if (stream.destroyed) return
      isFinished = await replyOf<boolean>((done) => writer.step(done))
      yield* slices.splice(0)
    }
  }
  const stream: Readable = Readable.from(encode(), { objectMode: false })
  return stream.once('close', () => writer.abort())
}

/** A disk that only collects what is written to it. */
function diskInto(slices: Buffer[]): Disk {
  const file: DiskFile = {
    write(source, start, end, _position, done) {
      slices.push(Buffer.from(source.subarray(start, end)))
      done()
    },
    sync: (done) => done(),
    close() {},
    size: unsupported,
    read: unsupported,
    truncate: unsupported,
  }
  return {
    openForWrite: () => file,
    rename() {},
    remove() {},
    syncNames: (_directory, done) => done(),
    openForRead: unsupported,
    list: unsupported,
    makeDirectory: unsupported,
  }
}

function unsupported(): never {
  throw new Error('a streamed snapshot can only be appended to')
}
