/** Keeps the change journal from taking disk space that the transaction log needs. */
import { type Disk, fileSize } from '@quorate/log'
import { journalDirectory } from '@quorate/replica/internal'
import type { Machine } from '../machine.ts'

/** Returns a function that gives the last measurement of the free space, and starts the next one. */
export function freeSpaceProbe(machine: Machine, directory: string): () => number {
  let freeBytes = Infinity
  let isMeasuring = false
  const measure = async (): Promise<void> => {
    isMeasuring = true
    freeBytes = await machine.freeBytes(directory).catch(() => Infinity)
    isMeasuring = false
  }
  return () => {
    if (!isMeasuring) void measure()
    return freeBytes
  }
}

/**
 * Removes the journals of replicas that are not running, unless together they are smaller than `bytesMin`. Disk errors are ignored.
 * Other files in their directories stay.
 * @returns the bytes that were freed
 */
export function removeJournals(disk: Disk, dataDirs: readonly string[], bytesMin = 0): number {
  let removedBytes = 0
  try {
    const files = dataDirs
      .map(journalDirectory)
      .flatMap((directory) => disk.list(directory).map((name) => `${directory}/${name}`))
      .filter((path) => /\/(segment|values)\.[0-9a-f]+(\.tmp)?$/.test(path))
      .map((path) => ({ path, bytes: fileSize(disk, path) }))
    if (files.reduce((sum, { bytes }) => sum + bytes, 0) < bytesMin) return 0
    for (const { path, bytes } of files) {
      disk.remove(path)
      removedBytes += bytes
    }
  } catch {
    // A journal with some of its files is still valid.
  }
  return removedBytes
}
