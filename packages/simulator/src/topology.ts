/** The servers of a run. Unspecified counts are drawn from the seed. */
import type { Prng } from './prng.ts'

export interface Topology {
  /** A single server, without peers or elections. */
  readonly isStandalone: boolean
  readonly voterCount: number
  readonly observerCount: number
  /** Servers that a reconfiguration may add. */
  readonly spareCount: number
  /** The data groups, if the tree is partitioned. */
  readonly groups?: number | 'auto'
}

export type TopologyOptions = { readonly [K in keyof Topology]?: Topology[K] | undefined }

/** Three voters is the most common size, and exposes the most bugs. */
const voterCounts = [1, 3, 3, 3, 3, 5]
const observerCounts = [0, 0, 1, 1, 2]
const spareCounts = [0, 0, 1, 1, 2]

export function drawTopology(random: Prng, options: TopologyOptions): Topology {
  const drawn = {
    voterCount: random.pick(voterCounts),
    observerCount: random.pick(observerCounts),
    spareCount: random.pick(spareCounts),
  }
  const groups = options.groups === undefined ? {} : { groups: options.groups }
  if (options.isStandalone === true)
    return { ...groups, isStandalone: true, voterCount: 1, observerCount: 0, spareCount: 0 }
  return {
    ...groups,
    isStandalone: false,
    voterCount: options.voterCount ?? drawn.voterCount,
    observerCount: options.observerCount ?? drawn.observerCount,
    spareCount: options.spareCount ?? drawn.spareCount,
  }
}

/** Formats the topology for the report of a run. */
export function describeTopology(topology: Topology): string {
  const { isStandalone, voterCount, observerCount, spareCount, groups } = topology
  const parts = [isStandalone ? 'standalone' : `${voterCount} voters`]
  if (groups !== undefined) parts.push(groups === 'auto' ? 'automatic groups' : `${groups} groups`)
  if (observerCount > 0) parts.push(`${observerCount} observers`)
  if (spareCount > 0) parts.push(`${spareCount} spare`)
  return parts.join(', ')
}
