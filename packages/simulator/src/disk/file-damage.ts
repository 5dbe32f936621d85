/** Damages the files of a server that is down, as a failing disk or a careless operator would. */
import { listLogs, listSnapshots } from '@quorate/log'
import type { Prng } from '../prng.ts'
import type { SimulatedDisk } from './simulated-disk.ts'

export const damageKinds = [
  'disk.bit-flip',
  'disk.zeroed-block',
  'disk.lost-tail',
  'disk.missing-file',
] as const
export type DamageKind = (typeof damageKinds)[number]

export const stateDirectory = '/data/version-2'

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
  const logs = listLogs(disk, stateDirectory)
  const [snapshot] = listSnapshots(disk, stateDirectory)
  const firstReplayed = logs.findLastIndex(({ zxid }) => zxid <= (snapshot?.zxid ?? 0) + 1)
  const replayed = logs.slice(Math.max(firstReplayed, 0)).map(({ path }) => path)
  const small = disk.paths.filter((path) => /(Epoch|consensusState|durableMark)$/.test(path))
  const all = disk.paths.filter((path) => path.startsWith('/data/'))
  const groups = [
    replayed.slice(-1),
    replayed.slice(-1),
    replayed.slice(0, -1),
    replayed.slice(0, -1),
  ]
  groups.push(snapshot === undefined ? [] : [snapshot.path], ...(isMarkCurrent ? [small, all] : []))
  const choices = groups.filter((paths) => paths.length > 0)
  if (choices.length === 0 || (!isMarkCurrent && kind !== 'disk.bit-flip')) return undefined
  const path = random.pick(random.pick(choices))
  if (kind === 'disk.missing-file') {
    const lost = random.chance(0.4) ? logs.map((log) => log.path) : [path]
    for (const each of lost) disk.uninstall(each)
    return lost.join(', ')
  }
  const bytes = disk.contents(path)!
  const length = bytes.findLastIndex((byte) => byte !== 0) + 1
  if (length === 0) return undefined
  // The last record is the one that a server could mistake for a torn write.
  const at = length - 1 - random.below(random.chance(0.5) ? Math.min(length, 32) : length)
  const blockBytes = random.pick([512, 4_096])
  const blockStart = at - (at % blockBytes)
  if (kind === 'disk.bit-flip') bytes[at]! ^= 1 << random.below(8)
  if (kind === 'disk.zeroed-block') bytes.fill(0, blockStart, blockStart + blockBytes)
  disk.uninstall(path)
  disk.install(path, kind === 'disk.lost-tail' ? bytes.subarray(0, at) : bytes)
  return `${path} at byte ${at} of ${length}`
}
