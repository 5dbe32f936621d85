/** Asks the server's tree, or every group of a partitioned one, which nodes may be locks. The answers ignore the user's permissions. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { rootGroup } from '@quorate/partition/model/records'
import {
  LockParentCollector,
  type LockParentRange,
  type LockParents,
  scanLockParents,
} from '@quorate/replica/monitoring/lock-parents'
import type { ServerParts } from '@quorate/server/features/index'
import type { PartitionHost } from '@quorate/server/partitions/partition-host'
import { treeError } from '../tree-error.ts'

export interface LockCandidates extends LockParents {
  /** A group did not answer in time, or units kept moving. */
  readonly isPartial?: boolean
}

type Core = ServerParts['core']

const roundsMax = 3
const pathsPerSlice = 4_096

export function lockCandidates(
  { driver, partitions }: Core,
  range: LockParentRange,
): Promise<LockCandidates> {
  return partitions === undefined ? scanReplica(driver, range) : askGroups(partitions, range)
}

async function scanReplica(driver: Core['driver'], range: LockParentRange): Promise<LockParents> {
  const { tree } = driver.replica
  const scan = scanLockParents(tree, range)
  for (;;) {
    let slice = undefined as IteratorResult<undefined, LockParents> | undefined
    if (driver.replica.tree === tree) driver.enter(() => (slice = scan.next()))
    if (slice === undefined)
      throw treeError(
        'UNAVAILABLE',
        'This server is reloading its data. Retry, or use another server.',
      )
    if (slice.done === true) return slice.value
    await nextIteration()
  }
}

/** Each group also reports the copies that it does not serve, so only a unit that changes its group during a round can be missed. */
async function askGroups(
  partitions: PartitionHost,
  range: LockParentRange,
): Promise<LockCandidates> {
  const { placement, groups } = partitions.node
  const ask = async (group: number): Promise<LockParents | undefined> => {
    const isCurrent = await new Promise<boolean>((resolve) =>
      partitions.enter(() => groups.barrier(group, resolve)),
    )
    return isCurrent ? await partitions.call(group, 'lockParents', range) : undefined
  }
  for (let round = 1; ; round++) {
    const before = new Map(placement.units)
    const answers = await Promise.all([rootGroup, ...placement.groups.map(({ id }) => id)].map(ask))
    if (!answers.every((it) => it !== undefined)) return await fromListing(partitions, range)
    const hasMoved = [...placement.units].some(
      ([unit, { group }]) => group !== (before.get(unit)?.group ?? rootGroup),
    )
    if (!hasMoved || round === roundsMax) return { ...merged(answers), isPartial: hasMoved }
  }
}

/** The merged list ends where the first of the truncated lists does. */
function merged(answers: readonly LockParents[]): LockParents {
  const [end] = answers.flatMap(({ paths, hasMore }) => (hasMore ? paths.at(-1)! : [])).toSorted()
  const all = new Set(answers.flatMap(({ paths }) => paths))
  return {
    paths: [...all].filter((path) => end === undefined || path <= end).toSorted(),
    hasMore: end !== undefined,
    visitedCount: answers.reduce((sum, { visitedCount }) => sum + visitedCount, 0),
  }
}

/** A group of release 0.9.0 or earlier can only list the ephemeral nodes of each session. That listing also tolerates a silent group. */
async function fromListing(
  partitions: PartitionHost,
  range: LockParentRange,
): Promise<LockCandidates> {
  const { pathsBySessionId, omissions } = await partitions.listEphemerals()
  const collector = new LockParentCollector(range)
  let count = 0
  for (const paths of pathsBySessionId.values())
    for (const path of paths) {
      collector.add(path)
      if (++count % pathsPerSlice === 0) await nextIteration()
    }
  return { ...collector.result(), isPartial: omissions.length > 0 }
}
