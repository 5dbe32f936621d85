/**
 * The file `discarded`, in the version-2 folder of dataDir, says that an operator has given up this server's history with `quorate
 * accept-loss --discard`. Until the server has stored the other ledger, it is a new server there, and not one that has lost its data.
 *
 *     quorate/1 discarded
 */
import type { Disk } from '../disk/disk.ts'
import { readDurableMark } from './durable-mark.ts'

export const discardMarkerName = 'discarded'
export const discardMarkerText = 'quorate/1 discarded\n'

/** See `EngineOptions.isNewServer`. @param directory the version-2 folder of the root group's dataDir */
export function isNewServer(disk: Disk, directory: string): boolean {
  if (!disk.list(directory).includes(discardMarkerName)) return false
  return (readDurableMark(disk, directory)?.durable ?? 0) === 0
}
