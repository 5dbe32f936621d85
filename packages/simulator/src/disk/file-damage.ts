/** Damages the files of a server, as a failing disk or a careless operator would. */
import {
  type DataFile,
  listLogs,
  listSnapshots,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import { backupRecordName } from '@quorate/log/backup/stored-backups'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { repairNoteName } from '@quorate/log/damage/repair-note'
import { counterOf } from '@quorate/protocol/txn/zxid'
import { charsOf } from '../history/tree-view.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import { dataDirectory, type SimulatedDisk } from './simulated-disk.ts'

export const damageKinds = [
  'disk.bit-flip',
  'disk.zeroed-block',
  'disk.lost-tail',
  'disk.missing-file',
] as const
export type DamageKind = (typeof damageKinds)[number]

export const stateDirectory = '/data/version-2'

export function logsOn(disk: SimulatedDisk): readonly DataFile[] {
  return listLogs(disk, versionDirectory(disk.logDirectory))
}

function replayedLogs(disk: SimulatedDisk): readonly DataFile[] {
  const logs = logsOn(disk)
  const after = listSnapshots(disk, stateDirectory)[0]?.zxid ?? 0
  const first = logs.findLastIndex(({ zxid }) => zxid <= after + 1)
  return logs.slice(Math.max(first, 0))
}

/** The logs that a start would read, and whose end no later zxid reveals. */
export function logsEndingEpochs(disk: SimulatedDisk): string[] {
  const logs = replayedLogs(disk)
  return logs.filter((_, at) => counterOf(logs[at + 1]?.zxid ?? 0) === 1).map(({ path }) => path)
}

/** The durable mark lists only the most recent ends of epochs, so no server could notice that an earlier one is missing. */
function endsUnmarkedEpoch(disk: SimulatedDisk, path: string): boolean {
  const logs = logsOn(disk)
  const next = logs.find((_, at) => logs[at - 1]?.path === path)
  const [oldestEnd = 0] = readDurableMark(disk, stateDirectory)?.epochEnds ?? []
  return next !== undefined && counterOf(next.zxid) === 1 && next.zxid <= oldestEnd
}

/** `acceptedEpoch` has no checksum. A higher hundreds digit is taken for real elections, and uses up the margin of the next restore. */
function skipsManyEpochs(disk: SimulatedDisk, path: string, damaged: Uint8Array): boolean {
  if (!path.endsWith('/acceptedEpoch')) return false
  return Number(charsOf(damaged)) - Number(charsOf(disk.contents(path)!)) >= 100
}

/**
 * @param isMarkCurrent false after a crash that the durable mark does not cover. Missing data can then look like a torn write, which no
 *   server can detect, so only checksums are put to the test.
 * @returns what was done, if anything
 */
export function damageFiles(
  disk: SimulatedDisk,
  { kind, isMarkCurrent }: { readonly kind: DamageKind; readonly isMarkCurrent: boolean },
  random: Prng,
): string | undefined {
  const logs = logsOn(disk)
  const [snapshot] = listSnapshots(disk, stateDirectory)
  const replayed = replayedLogs(disk).map(({ path }) => path)
  const endingEpochs = logsEndingEpochs(disk)
  const small = disk.paths.filter((path) => /(Epoch|consensusState|durableMark)$/.test(path))
  const roots = [dataDirectory, disk.logDirectory]
  const all = disk.paths.filter((path) => roots.some((root) => path.startsWith(`${root}/`)))
  const groups = [replayed.slice(-1), replayed.slice(-1), replayed, endingEpochs, endingEpochs]
  groups.push(snapshot === undefined ? [] : [snapshot.path], ...(isMarkCurrent ? [small, all] : []))
  const choices = groups.filter((paths) => paths.length > 0)
  if (choices.length === 0 || (!isMarkCurrent && kind !== 'disk.bit-flip')) return undefined
  // The kernel has written the mark back by now. A power failure that undid it would reopen the window.
  const mark = `${stateDirectory}/durableMark`
  if (isMarkCurrent) replace(disk, mark, disk.contents(mark)!)
  const path = random.pick(random.pick(choices))
  if (kind !== 'disk.bit-flip' && endsUnmarkedEpoch(disk, path)) return undefined
  if (kind === 'disk.missing-file') {
    const lost = random.chance(0.4) ? logs.map((log) => log.path) : [path]
    for (const each of lost) disk.uninstall(each)
    return lost.join(', ')
  }
  // It has no checksum, so no server could detect a flip that leaves it valid.
  if (kind === 'disk.bit-flip' && path.endsWith(`/${backupRecordName}`)) return undefined
  const bytes = disk.contents(path)!
  const length = bytes.findLastIndex((byte) => byte !== 0) + 1
  if (length === 0) return undefined
  // The last record is the one that a server could mistake for a torn write.
  const at = length - 1 - random.below(random.chance(0.5) ? Math.min(length, 32) : length)
  const blockBytes = random.pick([512, 4_096])
  const blockStart = at - (at % blockBytes)
  if (kind === 'disk.bit-flip') bytes[at]! ^= 1 << random.below(8)
  if (kind === 'disk.zeroed-block') bytes.fill(0, blockStart, blockStart + blockBytes)
  if (kind === 'disk.bit-flip' && skipsManyEpochs(disk, path, bytes)) return undefined
  disk.corrupt(path, kind === 'disk.lost-tail' ? bytes.subarray(0, at) : bytes)
  return `${path} at byte ${at} of ${length}`
}

/** Flips a bit in a snapshot that has just been written. No data is lost, because all older ones are intact. */
export function corruptNewestSnapshot(
  { disk, host }: { readonly disk: SimulatedDisk; readonly host: Host },
  random: Prng,
): void {
  const paths = listSnapshots(disk, stateDirectory).map(({ path }) => path)
  if (paths.length < 2 || paths.some((path) => disk.damageOf(path) !== undefined)) return
  const bytes = disk.contents(paths[0]!)!
  bytes[random.chance(0.3) ? bytes.length - 1 : bytes.length >> 1]! ^= 1
  disk.corrupt(paths[0]!, bytes)
  host.note('has written a corrupt %', paths[0])
}

export function isRepairing(disk: SimulatedDisk): boolean {
  return disk.has(`${stateDirectory}/${repairNoteName}`)
}

function replace(disk: SimulatedDisk, path: string, bytes: Uint8Array): void {
  disk.uninstall(path)
  disk.install(path, bytes)
}
