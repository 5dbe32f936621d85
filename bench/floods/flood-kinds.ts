/** The floods, as options of `zkbench flood`. */
import type { Figures } from '../runner/results.ts'

export const floodKinds = [
  'small-writes',
  'writes',
  'reads',
  'large-values',
  'listings',
  'watches',
  'connections',
  'remote-writes',
] as const
export type FloodKind = (typeof floodKinds)[number]

const writeBytes = 10_000
const writes = { request: 'set', conns: 4, pipeline: 1_000, size: writeBytes }

export const floods: Readonly<Record<FloodKind, Figures>> = {
  'small-writes': { ...writes, size: 100 },
  writes,
  reads: { request: 'get', conns: 4, pipeline: 1_000 },
  'large-values': { ...writes, pipeline: 16, size: 500_000 },
  listings: { request: 'list', conns: 4, pipeline: 32 },
  watches: { ...writes, pipeline: 250, size: 100, watchers: 100 },
  connections: { request: 'connect', conns: 64 },
  'remote-writes': writes,
}
