/** Writes the whole tree of a partitioned ensemble as one ordinary snapshot. */
import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { type Disk, SnapshotWriter, versionDirectory } from '@quorate/log'
import type { openConsistentImage } from '@quorate/partition'
import { nativePlatform } from '../platform/native-platform.ts'

/**
 * Closes the image. The caller removes the file. Recovery does too, because of its name.
 * @returns the file's path
 */
export async function writeMergedSnapshot(
  image: Awaited<ReturnType<typeof openConsistentImage>>,
  place: { readonly disk: Disk; readonly dataDir: string; readonly signal: AbortSignal },
): Promise<string> {
  const writer = new SnapshotWriter(place.disk, versionDirectory(place.dataDir), image, {
    platform: nativePlatform,
    cut: image.cutSection,
    fileName: `snapshot.backup-${randomUUID()}.tmp`,
  })
  try {
    do {
      place.signal.throwIfAborted()
      await image.fill()
      await setImmediate()
    } while (!(await step(writer)))
    return writer.path
  } catch (error) {
    writer.abort()
    throw error
  }
}

/** Resolves with whether the file is complete. */
function step(writer: SnapshotWriter): Promise<boolean> {
  return new Promise((resolve, reject) =>
    writer.step((error, isFinished) => (error === undefined ? resolve(isFinished) : reject(error))),
  )
}
