/**
 * Chooses the ensemble's plan: the one stored in its folder or, for a new folder, the requested one on free ports. Client ports never
 * change, because clients know them. Only the members know the peer ports, and they are all about to start, so a peer port that another
 * program has taken is replaced.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { EnsembleError } from './ensemble-error.ts'
import type { EnsembleOptions } from './ensemble-options.ts'
import {
  connectString,
  type EnsemblePlan,
  type MemberPlan,
  planOf,
  voterCount,
} from './ensemble-plan.ts'
import { loopback, PortChoice } from './port-choice.ts'

/** The port in ZooKeeper's documentation. It is used if it is free. */
export const conventionalClientPort = 2_181

/**
 * Peer ports are picked at random from this range. With fixed ports, two ensembles that start at once would find the same ones free,
 * mistake each other's members for their own, and overwrite their data. Operating systems use higher ports for outgoing connections.
 */
const peerPorts = { min: 10_000, max: 32_000 } as const

const defaultSize = 3

/** Members whose supervisor was killed may still be shutting down. */
const portWaitMs = 5_000
const pollMs = 100

/**
 * @param waitMs how long to wait for client ports that are taken
 * @throws EnsembleError ENSEMBLE_CONTRADICTION, ENSEMBLE_PORT_TAKEN
 */
export async function choosePlan(
  options: EnsembleOptions,
  kept: EnsemblePlan | undefined,
  waitMs: number = portWaitMs,
): Promise<EnsemblePlan> {
  if (kept !== undefined) checkRequestedOptions(options, kept)
  const ports = new PortChoice()
  try {
    const plan =
      kept === undefined ? await newPlan(options, ports) : await samePlan(kept, ports, waitMs)
    if (options.autoscale !== undefined) checkScalable(plan)
    const { tls = plan.tls, storage = plan.storage } = options
    return planOf(plan.members, plan.consensus ?? 'zab', tls, storage, partitionsOf(options, kept))
  } finally {
    await ports.release()
  }
}

function partitionsOf(options: EnsembleOptions, kept?: EnsemblePlan): EnsemblePlan['partitions'] {
  const patterns = options.partitions ?? kept?.partitions?.patterns ?? ''
  if (patterns !== '')
    return { patterns, groups: options.partitionGroups ?? kept?.partitions?.groups ?? 'auto' }
  if (options.partitionGroups === undefined) return undefined
  throw new EnsembleError(
    'ENSEMBLE_CONTRADICTION',
    "--partition-groups needs a partitioned tree. Add --partitions, such as --partitions '/tenants/*'.",
  )
}

function checkRequestedOptions(options: EnsembleOptions, kept: EnsemblePlan): void {
  checkConsensus(options, kept)
  const size = voterCount(kept)
  const observers = kept.members.length - size
  const port = kept.members[0]!.clientPort
  const isSame =
    (options.size ?? size) === size &&
    (options.observers ?? observers) === observers &&
    // 0 means any free ports, which the stored ones were when they were chosen.
    [port, 0].includes(options.clientPort ?? port)
  if (isSame) return
  throw new EnsembleError(
    'ENSEMBLE_CONTRADICTION',
    `${options.folder} already holds an ensemble of ${size} voters and ${observers} observers on ${connectString(kept)}. Start it without --size, --observers and --client-port, or choose another directory with --data-dir.`,
  )
}

function checkScalable(plan: EnsemblePlan): void {
  const size = voterCount(plan)
  if (size >= 2 && size === plan.members.length) return
  throw new EnsembleError(
    'ENSEMBLE_CONTRADICTION',
    size < 2
      ? 'Cannot use --autoscale with one server, which runs standalone. Start a new ensemble with --size 2 or more.'
      : 'Cannot use --autoscale with an ensemble that has fixed observers. Start a new ensemble without --observers, and give their number as the minimum.',
  )
}

function checkConsensus({ consensus, folder }: EnsembleOptions, kept: EnsemblePlan): void {
  const current = kept.consensus ?? 'zab'
  if (consensus === undefined || consensus === current) return
  if (kept.members.length === 1) throw standaloneHasNoEngine(consensus)
  throw new EnsembleError(
    'ENSEMBLE_CONTRADICTION',
    `${folder} holds an ensemble that uses ${current}. Start it without --consensus, or change its engine first: quorate convert --to ${consensus} --yes ${folder}`,
  )
}

function standaloneHasNoEngine(consensus: string): EnsembleError {
  return new EnsembleError(
    'ENSEMBLE_CONTRADICTION',
    `Cannot use --consensus ${consensus} with one server, which runs standalone. Start a new ensemble with --size 2 or more.`,
  )
}

async function newPlan(options: EnsembleOptions, ports: PortChoice): Promise<EnsemblePlan> {
  const { size = defaultSize, observers = 0, clientPort, consensus = 'zab' } = options
  if (size < 2 && consensus !== 'zab') throw standaloneHasNoEngine(consensus)
  if (observers > 0 && size < 2) {
    throw new EnsembleError(
      'ENSEMBLE_CONTRADICTION',
      `Cannot combine --size ${size} with --observers ${observers}: observers need at least two voters.`,
    )
  }
  const members: MemberPlan[] = []
  for (let i = 0; i < size + observers; i++) {
    members.push({
      id: i + 1,
      role: i < size ? 'participant' : 'observer',
      clientPort: await clientPortOf(i, clientPort, ports),
      quorumPort: await ports.reserve(anyServicePort),
      electionPort: await ports.reserve(anyServicePort),
    })
  }
  return planOf(members, consensus)
}

export function anyServicePort(): number {
  return randomInt(peerPorts.min, peerPorts.max)
}

async function clientPortOf(
  i: number,
  wanted: number | undefined,
  ports: PortChoice,
): Promise<number> {
  if (wanted === 0) return ports.reserve(() => 0)
  const port = (wanted ?? conventionalClientPort) + i
  // Only the first port was requested explicitly. The others may differ, and are printed at startup.
  if (i === 0 && wanted !== undefined && !(await ports.take(wanted))) throw portTaken(wanted)
  return i === 0 && wanted !== undefined ? wanted : ports.takeAny(port)
}

async function samePlan(
  kept: EnsemblePlan,
  ports: PortChoice,
  waitMs: number,
): Promise<EnsemblePlan> {
  const deadline = performance.now() + waitMs
  for (const { clientPort } of kept.members) {
    while (!(await ports.take(clientPort))) {
      if (performance.now() > deadline) throw portTaken(clientPort)
      await delay(pollMs)
    }
  }
  const members: MemberPlan[] = []
  for (const member of kept.members) {
    const quorumPort = await ports.takeAny(member.quorumPort)
    const electionPort = await ports.takeAny(member.electionPort)
    members.push({ ...member, quorumPort, electionPort })
  }
  return { ...kept, members }
}

function portTaken(port: number): EnsembleError {
  return new EnsembleError(
    'ENSEMBLE_PORT_TAKEN',
    `The client port ${loopback}:${port} is in use by another program. Stop that program, or start a new ensemble with another --data-dir and --client-port.`,
  )
}
