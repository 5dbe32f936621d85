/**
 * The file `repair.json`, in the version-2 folder of dataDir, exists from the first change that a repair makes until its end. A server that
 * finds it distrusts its data, however intact the files look.
 *
 *     {"version":1,"reason":"…","number":1,"isSetAside":false}
 */
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Disk, Done } from '../disk/disk.ts'
import { writeFileAtomically } from '../disk/epoch-files.ts'
import { readHead } from '../disk/read-file.ts'
import { repairCountOf } from './set-aside.ts'

export const repairNoteName = 'repair.json'

export interface RepairNote {
  readonly reason: string
  /** See set-aside.ts. */
  readonly number: number
  /** Whether the damaged files have been renamed. The files in their place came from a leader. */
  readonly isSetAside: boolean
}

const fileBytesMax = 16_384

export function readRepairNote(disk: Disk, directory: string): RepairNote | undefined {
  const names = disk.list(directory)
  if (!names.includes(repairNoteName)) return undefined
  try {
    const bytes = readHead(disk, `${directory}/${repairNoteName}`, fileBytesMax)
    const note = JSON.parse(utf8Decode(bytes, 0, bytes.length)) as RepairNote
    const { reason, number, isSetAside } = note
    if (typeof reason === 'string' && Number.isInteger(number) && number > 0)
      return { reason, number, isSetAside }
  } catch {
    // That the file exists is evidence enough.
  }
  return { reason: 'a repair is unfinished', number: repairCountOf(names) + 1, isSetAside: false }
}

export function writeRepairNote(disk: Disk, directory: string, note: RepairNote, done: Done): void {
  const bytes = utf8Encode(`${JSON.stringify({ version: 1, ...note })}\n`)
  writeFileAtomically(disk, `${directory}/${repairNoteName}`, bytes, done)
}
