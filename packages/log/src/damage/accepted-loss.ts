/**
 * The file `acceptedLoss.json`, in the version-2 folder of dataDir, records that an operator has chosen this history with `quorate
 * accept-loss` or `quorate recover`. A member whose commits end before that epoch may then give up those that this ledger lacks.
 *
 *     {"version":1,"epoch":8}
 */
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Disk, Done } from '../disk/disk.ts'
import { writeFileAtomically } from '../disk/epoch-files.ts'
import { readHead } from '../disk/read-file.ts'

export const acceptedLossName = 'acceptedLoss.json'

const fileBytesMax = 256

/** @returns 0 if there is no such file or it is damaged, which only makes the members with other commits wait for an operator */
export function readAcceptedLoss(disk: Disk, directory: string): number {
  const head = ifReadable(() => readHead(disk, `${directory}/${acceptedLossName}`, fileBytesMax))
  const text = String.fromCharCode(...(head ?? []))
  return Number(/^\{"version":1,"epoch":(\d{1,7})\}\s*$/.exec(text)?.[1] ?? 0)
}

/** @param epoch above every epoch in which the transactions that are given up were committed */
export function writeAcceptedLoss(disk: Disk, directory: string, epoch: number, done: Done): void {
  const bytes = utf8Encode(`${JSON.stringify({ version: 1, epoch })}\n`)
  writeFileAtomically(disk, `${directory}/${acceptedLossName}`, bytes, done)
}
