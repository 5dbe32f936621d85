/** The kinds of file that a stopped server has, and the ways in which a disk damages them. */
import assert from 'node:assert/strict'
import { globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'

/** The directories of one replica. */
export interface Places {
  readonly data: string
  readonly log: string
}

export type FileKind =
  | 'newest log'
  | 'older log'
  | 'log directory'
  | 'newest snapshot'
  | 'only snapshot'
  | 'currentEpoch'
  | 'acceptedEpoch'
  | 'consensusState'
  | 'checkpoint marker'
  | 'store tables'
  | 'store and checkpoint manifests'
  | 'store directory'
  | 'durableMark'
  | 'change journal'
  | 'data directory'
  | 'data and log directory'
  | 'membership'

type Damage =
  | 'flipped bit'
  | 'flipped bit in the last record'
  | 'zeroed block'
  | 'lost tail'
  | 'missing'

const blockBytes = 4_096

/** Each gets a file's bytes, and the offset at which its preallocated zeros begin. */
const changeByDamage: Record<Damage, (bytes: Buffer, end: number) => Buffer | undefined> = {
  'flipped bit': (bytes, end) => flip(bytes, end >> 1),
  'flipped bit in the last record': (bytes, end) => flip(bytes, end - 20),
  'zeroed block': (bytes, end) => {
    const start = Math.floor(end / 2 / blockBytes) * blockBytes
    return bytes.fill(0, start, Math.min(start + blockBytes, bytes.length))
  },
  'lost tail': (bytes, end) => bytes.subarray(0, Math.floor(end * 0.75)),
  missing: () => undefined,
}

const inData = (pattern: string) => (places: Places) => globSync(`${places.data}/${pattern}`)
const newestSnapshot = ({ data }: Places): string[] => byZxid(data, 'snapshot').slice(-1)

const pathsByFile: Record<FileKind, (places: Places) => readonly string[]> = {
  'newest log': ({ log }) => byZxid(log, 'log').slice(-1),
  'older log': ({ log }) => byZxid(log, 'log').slice(-2, -1),
  'log directory': ({ log }) => [log],
  'newest snapshot': newestSnapshot,
  'only snapshot': newestSnapshot,
  currentEpoch: inData('version-2/currentEpoch'),
  acceptedEpoch: inData('version-2/acceptedEpoch'),
  consensusState: inData('version-2/consensusState'),
  'checkpoint marker': newestSnapshot,
  'store tables': inData('store/*/db/*.sst'),
  'store and checkpoint manifests': inData('store/*/*/MANIFEST-*'),
  'store directory': inData('store'),
  durableMark: inData('version-2/durableMark'),
  'change journal': inData('changes/segment.*'),
  'data directory': inData('!(myid)'),
  'data and log directory': (places) => [...inData('!(myid)')(places), places.log],
  membership: inData('membership'),
}

export type Fault = readonly [file: FileKind, damage: Damage]

/** Every damage that applies to each of these files. */
export function faultsOf(...files: readonly FileKind[]): readonly Fault[] {
  return files.flatMap((file) =>
    (Object.keys(changeByDamage) as Damage[])
      .filter((damage) => damage === 'missing' || !file.endsWith('directory'))
      .filter((damage) => !damage.endsWith('record') || file.endsWith('log'))
      .map((damage): Fault => [file, damage]),
  )
}

/** The faults of the files that Apache ZooKeeper has too. */
export const sharedFaults: readonly Fault[] = [
  ...faultsOf('newest log', 'older log', 'log directory', 'newest snapshot', 'only snapshot'),
  ...faultsOf('currentEpoch', 'acceptedEpoch', 'data directory', 'data and log directory'),
]

export function inject([file, damage]: Fault, places: Places): void {
  if (file === 'only snapshot')
    for (const path of byZxid(places.data, 'snapshot').slice(0, -1)) rmSync(path)
  const paths = pathsByFile[file](places)
  assert.ok(paths.length > 0, `${places.data} has no ${file}`)
  for (const path of paths) {
    const bytes = statSync(path).isFile() ? readFileSync(path) : Buffer.alloc(0)
    const changed = changeByDamage[damage](bytes, bytes.findLastIndex((byte) => byte !== 0) + 1)
    if (changed === undefined) rmSync(path, { recursive: true })
    else writeFileSync(path, changed)
  }
}

function flip(bytes: Buffer, at: number): Buffer {
  bytes[at]! ^= 1
  return bytes
}

/** Oldest first, without the file that guards a partitioned directory. */
function byZxid(directory: string, prefix: string): string[] {
  return globSync(`${directory}/version-2/${prefix}.*`)
    .filter((path) => /\.[0-9a-f]{1,12}$/.test(path))
    .toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1))
}
