/**
 * Divides a server's volumes among its files (ADR 69).
 *
 * The capacity is the space that is free or holds the server's files. What remains of it beside the tree and a reserve for one more copy
 * is spare. A quarter of the spare space stays free, the history may take a quarter, and a snapshot is due after an eighth.
 */
import type { Volume } from '@quorate/log/directory/file-kinds'
import type { SpaceUsage } from './space-tally.ts'

export interface Volumes {
  readonly freeBytes: number
  /** Undefined if dataLogDir is on the volume of dataDir. */
  readonly logFreeBytes: number | undefined
  readonly isStored: boolean
  readonly isPartitioned: boolean
  /** What the file system may still grant this user when nothing is free. */
  readonly reservedBytes?: Readonly<Record<Volume, number>>
  readonly lacksInodes?: boolean
  /** The unit of the smallest sizes: a mebibyte, or less in a simulation. */
  readonly unitBytes: number
}

export interface VolumePlan {
  readonly freeBytes: number
  readonly spareBytes: number
  /** If it is positive, so much should be freed. */
  readonly deficitBytes: number
  /** What may be written before the next snapshot is at risk. */
  readonly slackBytes: number
  /** Whether the volume is nearly too small, however much is purged. */
  readonly isSmall: boolean
}

export interface SpacePlan {
  readonly data: VolumePlan
  /** The same object as `data` if there is one volume. */
  readonly log: VolumePlan
  readonly hasDeficit: boolean
  readonly unitBytes: number
  /** The growth of all logs that makes a snapshot due. */
  readonly intervalBytes: number
  /** What one replica may log before the space must be measured again. */
  readonly creditBytes: number
  /** What it may log beyond that, while heavy writers are being slowed down. */
  readonly overdraftBytes: number
}

/** With less free space, a server does not resume its writes. No retained file is given up to gain less. */
export const roomUnits = 8
/** More free space would make no snapshot safer, unless the snapshot itself is larger. */
const headroomBytesMax = 1_073_741_824
const spareBytesMin = 64 * 1_048_576

export function planSpace(volumes: Volumes, total: SpaceUsage): SpacePlan {
  const { logFreeBytes, isStored, unitBytes } = volumes
  const data = planDataVolume(volumes, total)
  const log =
    logFreeBytes === undefined
      ? data
      : planVolume({ freeBytes: logFreeBytes, spareBytes: logFreeBytes + total.logBytes })
  // A store grows with the log.
  const slackBytes = isStored ? Math.min(data.slackBytes, log.slackBytes) / 2 : log.slackBytes
  return {
    data,
    log,
    unitBytes,
    hasDeficit: data.deficitBytes > 0 || log.deficitBytes > 0,
    intervalBytes: Math.max(
      Math.min(log.spareBytes, isStored ? data.spareBytes : Infinity) / 8,
      unitBytes,
    ),
    // The history grows too, and other servers may use the same volume.
    creditBytes: Math.min(slackBytes / 4, slackBytes) / total.replicaCount,
    overdraftBytes:
      Math.min(log.spareBytes / 4, headroomBytesMax) / (isStored ? 8 : 4) / total.replicaCount,
  }
}

/** A replica may use what the others leave of the history's share, and at least an equal part. */
export function historyShareOf(plan: SpacePlan, own: SpaceUsage, total: SpaceUsage): number {
  // Under a heavy load, the history keeps its values in the log.
  const shareBytes = Math.min(plan.data.spareBytes, plan.log.spareBytes) / 4
  const othersBytes = total.historyBytes - own.historyBytes
  return Math.max(shareBytes / total.replicaCount, shareBytes - othersBytes)
}

function planDataVolume(volumes: Volumes, total: SpaceUsage): VolumePlan {
  const { freeBytes, isStored, isPartitioned } = volumes
  const { copyBytes, unfinishedBytes } = total
  const usableBytes = Math.max(freeBytes + total.dataBytes - total.baseBytes, 0)
  // A store needs space only for its flushes and compactions. Nothing is given up for a snapshot that can never fit.
  let neededBytes = usableBytes > copyBytes ? copyBytes : 0
  if (isStored) neededBytes = Math.min(copyBytes, usableBytes / 2, headroomBytesMax)
  // A backup of partitions is a further copy.
  const wantedBytes = Math.min((isPartitioned ? 2 : 1) * copyBytes, usableBytes / 2)
  const reserveBytes = neededBytes && Math.max(neededBytes, wantedBytes)
  const spareBytes = usableBytes - reserveBytes
  const plan = planVolume({ freeBytes, spareBytes, neededBytes, reserveBytes, unfinishedBytes })
  return {
    ...plan,
    isSmall: plan.isSmall || usableBytes < 2 * Math.min(copyBytes, total.baseBytes),
  }
}

function planVolume(volume: {
  readonly freeBytes: number
  readonly spareBytes: number
  readonly neededBytes?: number
  readonly reserveBytes?: number
  readonly unfinishedBytes?: number
}): VolumePlan {
  const { freeBytes, spareBytes, neededBytes = 0, reserveBytes = 0, unfinishedBytes = 0 } = volume
  const headroomBytes = Math.min(spareBytes / 4, Math.max(headroomBytesMax, neededBytes))
  // Without a reserve, a snapshot is only an attempt that will give its space back.
  const unwrittenBytes =
    reserveBytes === 0 ? -unfinishedBytes : Math.max(reserveBytes - unfinishedBytes, 0)
  return {
    freeBytes,
    spareBytes,
    deficitBytes: unwrittenBytes + headroomBytes - freeBytes,
    slackBytes: freeBytes - Math.min(neededBytes, unwrittenBytes) - headroomBytes / 2,
    isSmall: spareBytes < spareBytesMin,
  }
}
