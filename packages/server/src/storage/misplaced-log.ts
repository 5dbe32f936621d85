/**
 * Recognises a transaction log that only looks lost, because `dataLogDir` was removed, changed or added, or its volume is not mounted.
 * Messages name that cause first, since `quorate accept-loss` would give up writes that still exist. Nothing is written.
 */
import { resolve } from 'node:path'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { isLogFolderLost } from '@quorate/log/directory/log-continuity'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { type Directories, type LogMarker, readLogMarker } from './log-marker.ts'

export interface MisplacedLog {
  /** The likely cause, the directory that was searched, and the remedy. It has no final full stop. */
  readonly advice: string
  /** Whether the log that this server last wrote is in another directory. */
  readonly isFound: boolean
}

/** Undefined if the log is in place, or if the directories cannot be read. */
export function misplacedLogOf(disk: Disk, places: Directories): MisplacedLog | undefined {
  const absolute = { dataDir: resolve(places.dataDir), dataLogDir: resolve(places.dataLogDir) }
  return ifReadable(() => examine(disk, absolute))
}

/** Puts the advice, if there is any, before the description of a problem. */
export function withLogAdvice(disk: Disk, places: Directories, problem: string): string {
  const misplaced = misplacedLogOf(disk, places)
  if (misplaced === undefined) return problem
  return `${misplaced.advice}. If the log is really lost, this is damage: ${problem}`
}

function examine(disk: Disk, places: Directories): MisplacedLog | undefined {
  const { dataDir, dataLogDir } = places
  const own = versionDirectory(dataDir)
  const searched = versionDirectory(dataLogDir)
  const [snapshot] = listSnapshots(disk, own)
  // A repair removes the logs itself.
  if (snapshot === undefined || readRepairNote(disk, own) !== undefined) return undefined
  const newestZxid = listLogs(disk, searched).at(-1)?.zxid ?? -1
  const finding = `${searched} ${newestZxid < 0 ? 'has no transaction log' : 'lacks the newest transaction log'}`
  if (newestZxid < 0 && listLogs(disk, own).length > 0) {
    const advice = `dataLogDir was probably added to the configuration: ${finding}, but ${own} has one. Move the log files, or remove dataLogDir`
    return { advice, isFound: true }
  }

  const marker = ownMarkerOf(dataDir)
  const markedZxid = marker?.newestLogZxid ?? -1
  if (marker !== undefined && marker.dataLogDir !== dataLogDir && newestZxid < markedZxid) {
    const earlier = versionDirectory(marker.dataLogDir)
    const change = dataLogDir === dataDir ? 'removed from' : 'changed in'
    const advice = `dataLogDir was probably ${change} the configuration: ${finding}, and this server last wrote it in ${earlier}. Restore the setting, or move the log files`
    const logs = ifReadable(() => listLogs(disk, earlier)) ?? []
    return { advice, isFound: logs.some(({ zxid }) => zxid >= markedZxid) }
  }

  const mark = readDurableMark(disk, own)
  const isForeign = mark === undefined && readLogMarker(dataDir) === undefined
  const isExpected =
    isForeign ||
    markedZxid >= 0 ||
    (mark?.durable ?? 0) > snapshot.zxid ||
    isLogFolderLost(disk, places)
  if (newestZxid >= 0 || !isExpected) return undefined
  if (dataLogDir !== dataDir) {
    const advice = `dataLogDir is probably wrong, or its volume is not mounted: ${finding}. Mount the volume, or correct dataLogDir`
    return { advice, isFound: false }
  }
  // The marker confirms that this server had only one directory.
  if (marker !== undefined) return undefined
  const advice = `dataLogDir may be missing from the configuration: ${finding}. If this server kept its log elsewhere, set dataLogDir`
  return { advice, isFound: false }
}

/** The marker in a copy of a data directory names the log of the original, which the copy must not use. */
function ownMarkerOf(dataDir: string): LogMarker | undefined {
  const marker = readLogMarker(dataDir)
  if (marker === undefined || resolve(marker.dataDir ?? marker.dataLogDir) !== dataDir)
    return undefined
  return { ...marker, dataLogDir: resolve(marker.dataLogDir) }
}
