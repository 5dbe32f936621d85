/** Writes the whole tree of a partitioned ensemble as one ordinary snapshot, and stops or resumes writes for a merge. */
import {
  isGroupFailure,
  type MergedImage,
  writeMergedSnapshot,
} from '@quorate/backup/merged-snapshot'
import type { BackupParts } from '@quorate/partition/backup/backup-calls'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { nodeEnvironment } from '@quorate/server/features/backup/node-environment'
import type { AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import { refusal } from './snapshot-refusal.ts'

export function isPartitioned(context: AdminContext): boolean {
  return context.requireParts().core.partitions !== undefined
}

/**
 * The caller removes the file. Recovery does too, because of its name.
 * @throws HttpError
 */
export async function writePartitionedSnapshot(
  context: AdminContext,
): Promise<{ readonly zxid: Zxid; readonly path: string }> {
  const { disk } = context.requireParts().core.snapshots
  const place = {
    disk,
    dataDir: context.config.dataDir,
    environment: nodeEnvironment,
    throwIfStopped: () => context.closing.throwIfAborted(),
  }
  try {
    const { image, path } = await writeMergedSnapshot(
      async () => ({ image: await openPartitionedImage(context) }),
      place,
    )
    return { zxid: image.zxid, path }
  } catch (cause) {
    throw cause instanceof HttpError ? cause : failure('Cannot write the snapshot', cause)
  }
}

/**
 * The caller closes the image.
 * @throws HttpError
 */
export async function openPartitionedImage(context: AdminContext): Promise<MergedImage> {
  const parts = backupPartsOf(context)
  const { openConsistentImage } = await import('@quorate/partition/backup/consistent-cut')
  return await openConsistentImage(parts).catch((cause: unknown) => {
    throw failure('Cannot take a consistent snapshot', cause)
  })
}

/** @throws HttpError */
export async function stopWrites(context: AdminContext, isStopped: boolean): Promise<void> {
  const parts = backupPartsOf(context)
  const { setWritesStopped } = await import('@quorate/partition/backup/backup-calls')
  await setWritesStopped(parts, isStopped).catch((cause: unknown) => {
    throw failure(`Cannot ${isStopped ? 'stop' : 'resume'} writes in all groups`, cause)
  })
}

function backupPartsOf(context: AdminContext): BackupParts {
  const { partitions } = context.requireParts().core
  if (partitions === undefined)
    throw refusal(
      'NOT_PARTITIONED',
      'This server is not partitioned, so there is nothing to merge.',
    )
  return partitions.node
}

function failure(action: string, cause: unknown): HttpError {
  const { message } = cause as Error
  const kind = isGroupFailure(cause) ? 'SNAPSHOT_UNAVAILABLE' : 'SNAPSHOT_NOT_WRITTEN'
  return refusal(kind, `${action}: ${message.replace(/\.$/, '')}.`, { cause })
}
