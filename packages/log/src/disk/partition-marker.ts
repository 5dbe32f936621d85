/**
 * Data format 3 is a partitioned data directory. Its `version-2` folders hold the root group, and `groups/<id>` holds a data group in
 * the layout of an ordinary server. Two files mark it:
 *
 *     <dataDir>/version-2/partitions.json        {"format":3,"patterns":["/tenants/*"],"serverId":1}
 *     <dataLogDir>/version-2/log.1fffffffffffff  a line of text
 *
 * The second file is named like the newest transaction log but is not a valid log. Apache ZooKeeper and earlier versions of Quorate
 * therefore refuse to start, and do not serve the root group as if it were the whole tree.
 */
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { ReplicaPlaces } from '../directory/inventory.ts'
import { LogError } from '../log-error.ts'
import { partitionGuardName, versionDirectory } from './data-directories.ts'
import type { Disk, Done } from './disk.ts'
import { readHead } from './read-file.ts'
import { writeFileAtomically } from './epoch-files.ts'
import { inSteps, type Step } from './steps.ts'

const partitionedDataFormat = 3
export const partitionMarkerName = 'partitions.json'

export interface PartitionMarker {
  /** Sorted. */
  readonly patterns: readonly string[]
  /** The id of the server that owns this directory; 0 for a standalone server. If absent, the first server to start claims it. */
  readonly serverId?: number | undefined
}

const markerBytesMax = 262_144
const guardText =
  'This is not a transaction log. It keeps servers without support for partitioning from starting on this data.\n'

/** The folder of all data groups in dataDir or dataLogDir. */
export function groupsDirectory(directory: string): string {
  return `${directory}/groups`
}

/** The dataDir or dataLogDir of one data group. */
export function groupDirectory(directory: string, group: number): string {
  return `${groupsDirectory(directory)}/${group}`
}

/** Whether the directory has a marker, even a damaged one. */
export function isPartitioned(disk: Disk, dataDir: string): boolean {
  return disk.list(versionDirectory(dataDir)).includes(partitionMarkerName)
}

/**
 * @returns undefined if the directory is not partitioned
 * @throws LogError PARTITION_MARKER_BAD
 */
export function readPartitionMarker(disk: Disk, dataDir: string): PartitionMarker | undefined {
  if (!isPartitioned(disk, dataDir)) return undefined
  const path = `${versionDirectory(dataDir)}/${partitionMarkerName}`
  const marker = parseMarker(readHead(disk, path, markerBytesMax))
  if (marker !== undefined) return marker
  throw new LogError(
    'PARTITION_MARKER_BAD',
    `expected the marker of data format ${partitionedDataFormat}. The file is damaged, or was written by a newer version of Quorate`,
    { file: path },
  )
}

/** Writes `partitions.json`, then the dummy log file that stops other versions. Calling it again completes an interrupted call. */
export function writePartitionMarker(
  disk: Disk,
  { dataDir, dataLogDir }: ReplicaPlaces,
  { patterns, serverId }: PartitionMarker,
  done: Done,
): void {
  const write =
    (parent: string, name: string, text: string): Step =>
    (written) => {
      const directory = versionDirectory(parent)
      disk.makeDirectory(directory)
      writeFileAtomically(disk, `${directory}/${name}`, utf8Encode(text), written)
    }
  const marker = `${JSON.stringify({ format: partitionedDataFormat, patterns, serverId })}\n`
  inSteps(
    [write(dataDir, partitionMarkerName, marker), write(dataLogDir, partitionGuardName, guardText)],
    done,
  )
}

function parseMarker(bytes: Uint8Array): PartitionMarker | undefined {
  try {
    const text = utf8Decode(bytes, 0, bytes.length)
    const { format, patterns, serverId } = JSON.parse(text) as Record<string, unknown>
    if (format !== partitionedDataFormat || !Array.isArray(patterns)) return undefined
    if (!patterns.every((pattern) => typeof pattern === 'string')) return undefined
    if (serverId === undefined) return { patterns }
    return typeof serverId === 'number' ? { patterns, serverId } : undefined
  } catch {
    return undefined
  }
}
