/** Writes the whole tree of a partitioned ensemble as one ordinary snapshot. */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { SnapshotWriter } from '@quorate/log/snapshot/snapshot-writer'
import { replyOf } from '@quorate/log/disk/background'
import type { openConsistentImage } from '@quorate/partition/backup/consistent-cut'
import type { BackupEnvironment } from './environment.ts'

export type MergedImage = Awaited<ReturnType<typeof openConsistentImage>>

interface Place {
  readonly disk: Disk
  readonly dataDir: string
  readonly environment: Pick<BackupEnvironment, 'randomHex' | 'yieldToInput'>
  readonly throwIfStopped: () => void
}

/** A replica closes its image when its group changes leader, which the balancer may cause at any time. */
const attemptsMax = 3

/**
 * The caller removes the file. Recovery does too, because of its name.
 * @param open called again if a group loses its image
 * @returns the file's path, and the last result of `open`, whose image is closed
 */
export async function writeMergedSnapshot<Opened extends { readonly image: MergedImage }>(
  open: () => Promise<Opened>,
  place: Place,
): Promise<Opened & { readonly path: string }> {
  for (let attempt = 1; ; attempt++) {
    const opened = await open()
    try {
      return { ...opened, path: await write(opened.image, place) }
    } catch (error) {
      if (!isGroupFailure(error) || attempt === attemptsMax) throw error
    }
  }
}

export function isGroupFailure(error: unknown): boolean {
  return (error as { readonly code?: unknown }).code === 'PARTITION_BACKUP_FAILED'
}

async function write(image: MergedImage, place: Place): Promise<string> {
  const { environment } = place
  const writer = new SnapshotWriter(place.disk, versionDirectory(place.dataDir), image, {
    cut: image.cutSection,
    fileName: `snapshot.backup-${environment.randomHex(16)}.tmp`,
  })
  try {
    do {
      place.throwIfStopped()
      await image.fill()
      await environment.yieldToInput()
    } while (!(await replyOf<boolean>((done) => writer.step(done))))
    return writer.path
  } catch (error) {
    writer.abort()
    throw error
  }
}
