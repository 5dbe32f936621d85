/** The engine and the options with which a campaign runs each seed. */
import { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
import { Prng } from '@quorate/simulator/prng'
import type { RunRequest } from '@quorate/simulator/run-request'

export interface Mode {
  readonly name: string
  /** Its share of the seeds, in percent. */
  readonly share: number
  readonly options: Partial<RunRequest>
}

const light = { durationMs: 8_000, clientCount: 6, loadPerSecond: 60 }
const tenants = { tenantClientCount: 3, clientCount: 2, loadPerSecond: 30, durationMs: 3_000 }

export const modes: readonly Mode[] = [
  { name: 'default', share: 40, options: {} },
  { name: 'short', share: 4, options: { durationMs: 8_000 } },
  { name: 'stores', share: 8, options: { storage: 'mixed' } },
  { name: 'steady stores', share: 2, options: { ...light, storage: 'mixed' } },
  { name: 'autopilot', share: 6, options: { autopilot: true } },
  { name: 'grants', share: 2, options: { ...tenants, storage: 'mixed' } },
  { name: 'standalone', share: 2, options: { topology: { isStandalone: true } } },
  { name: 'partitions', share: 26, options: { partitions: true } },
  { name: 'partitioned stores', share: 5, options: { partitions: true, storage: 'mixed' } },
  {
    name: 'partitioned grants',
    share: 3,
    options: { ...tenants, partitions: true, storage: 'mixed' },
  },
  { name: 'crashes at steps', share: 2, options: { partitions: true, crashesSteps: true } },
]

/** A remainder would not do: the simulator chooses the kind of run by remainders, so each engine would miss some kinds. */
export function engineOf(seed: number): ConsensusName {
  return new Prng(`engine of seed ${seed}`).pick(consensusNames)
}

export function modeOf(seed: number): Mode {
  let percent = new Prng(`mode of seed ${seed}`).below(100)
  return modes.find(({ share }) => (percent -= share) < 0)!
}

export function requestOf(seed: number): RunRequest {
  const request = { seed, topology: {}, ...modeOf(seed).options }
  return request.topology.isStandalone === true
    ? request
    : { ...request, consensus: engineOf(seed) }
}
