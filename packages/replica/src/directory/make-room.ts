/** Frees space after a write has failed. It counts what it removes, because a file system may report freed space late. */
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { folderOf, type Volume } from '@quorate/log/directory/file-kinds'
import { bytesOf, type Inventory, ofKind } from '@quorate/log/directory/inventory'
import { nextRemoval, reasons, type Situation, surplusOf } from '@quorate/log/directory/removal'
import { isStoreCheckRequested } from '@quorate/log/recovery/stored/store-check'
import type { DataDirectory, DirectoryPort } from './data-directory.ts'
import type { Task } from './disk-task.ts'

export interface StoppedReplica {
  readonly directory: DataDirectory
  readonly data: Situation['data']
}

export interface Lack {
  readonly volume: Volume
  readonly bytes: number
  /** Whether `bytes` is only an estimate, so that less may do. */
  readonly isEstimate?: boolean
}

/** @param known the replica's state when it stopped, if it had started */
export function stoppedDataOf(
  { disk, config: { dataDir } }: Pick<DirectoryPort, 'disk' | 'config'>,
  known: Situation['data'] = 'sound',
): Situation['data'] {
  const hasNote = readRepairNote(disk, folderOf('evidence', dataDir)) !== undefined
  return hasNote || isStoreCheckRequested({ disk, dataDirectory: dataDir }) ? 'damaged' : known
}

/** Gives up the least valuable files of all replicas, unless that would not be enough. @returns whether it was */
export function* makeRoom(
  replicas: readonly StoppedReplica[],
  lacks: readonly Lack[],
): Task<boolean> {
  const listed: { replica: StoppedReplica; files: Inventory }[] = []
  for (const replica of replicas)
    listed.push({ replica, files: yield* replica.directory.inventory() })
  const before = listed.flatMap(({ files }) => files)
  for (;;) {
    const now = listed.flatMap(({ files }) => files)
    const open = lacks
      .map((it) => ({
        ...it,
        bytes: it.bytes - bytesOf(before, it.volume) + bytesOf(now, it.volume),
      }))
      .filter(({ bytes }) => bytes > 0)
    const situations = listed.map(({ replica }) => replica.directory.situation(replica.data))
    const surpluses = listed.map(({ files }, at) => surplusOf(files, situations[at]!))
    const choices = listed.flatMap((entry, at) => {
      const others = surpluses.toSpliced(at, 1).flat()
      const shortages = open.map(({ volume, bytes, isEstimate }) => ({
        volume,
        bytesMin: isEstimate === true ? 0 : bytes - bytesOf(others, volume),
        urgency: 'critical' as const,
      }))
      const removal = nextRemoval(entry.files, { ...situations[at]!, shortages })
      return removal === undefined
        ? []
        : [{ entry, removal, rank: reasons.indexOf(removal.reason) }]
    })
    const [choice] = choices.toSorted((a, b) => a.rank - b.rank)
    if (choice === undefined) return open.length === 0
    const { directory } = choice.entry.replica
    yield* directory.carryOut(choice.removal, () => true)
    choice.entry.files = yield* directory.inventory()
  }
}

/** The size of a leader's data is unknown until it has arrived, so the next attempt gets twice the room of the one that failed. */
export function lackForCopy(files: Inventory, roomBytes: number): Lack {
  const receivedBytes = bytesOf(ofKind(files, 'unfinished', 'trash'))
  return estimatedLack(receivedBytes + Math.max(receivedBytes, roomBytes))
}

/** A lack of space for a leader's data. Freeing a part of it may be enough. */
export function estimatedLack(bytes: number): Lack {
  return { volume: 'data', bytes, isEstimate: true }
}

/** The purge of a start, for a replica that serves without its disk. Its journal is not on disk, so any file may serve an undo. */
export function* purgeOnce(directory: DataDirectory): Task<void> {
  const known = directory.situation('sound')
  const span = { beginZxid: 0, hasGap: true, expiredMs: -Infinity }
  const journal = known.journal === 'off' ? 'off' : span
  const postponed = reasons.filter((reason) => reason !== 'purge')
  const situation: Situation = { ...known, journal, postponed, isPurgeDue: true }
  const removal = nextRemoval(yield* directory.inventory(), situation)
  if (removal !== undefined) yield* directory.carryOut(removal, () => true)
}
