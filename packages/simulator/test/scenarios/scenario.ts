/** Plays a scripted sequence of faults in an ensemble of three voters, under load and under the standard checkers. */
import type { FaultTargets } from '../../src/faults/fault.ts'
import {
  simulate,
  simulateAsync,
  type SimulationOptions,
  type SimulationResult,
} from '../../src/simulation.ts'
import { disconnect } from '../../src/faults/withhold.ts'
import type { Host } from '../../src/host.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import { usPerMs } from '../../src/world.ts'

/** Yields the conditions that it waits for. */
export type Script = (targets: FaultTargets, leader: EnsembleServer) => Generator<() => boolean>

export interface Played extends SimulationResult {
  /** Whether the script reached its end. */
  readonly isComplete: boolean
}

export type PlayOptions = Partial<SimulationOptions> & {
  readonly seed: number
  readonly spareCount?: number
}

export function play(options: PlayOptions, script: Script): Played {
  const progress = { isComplete: false }
  return { ...simulate(staged(options, script, progress)), ...progress }
}

/** The same with real clients. */
export async function playAsync(options: PlayOptions, script: Script): Promise<Played> {
  const progress = { isComplete: false }
  return { ...(await simulateAsync(staged(options, script, progress))), ...progress }
}

function staged(
  { spareCount = 0, ...options }: PlayOptions,
  script: Script,
  progress: { isComplete: boolean },
): PlayOptions {
  let hasBegun = false
  function* steps(targets: FaultTargets): Generator<() => boolean> {
    const ensemble = targets.ensemble!
    yield () => ensemble.servers.every(({ role, lastZxid }) => role !== undefined && lastZxid > 0)
    yield* script(targets, ensemble.leader!)
    progress.isComplete = true
  }
  const begin = (targets: FaultTargets): undefined => {
    if (!hasBegun) advance(targets, steps(targets), () => true)
    hasBegun = true
  }
  return {
    topology: { voterCount: 3, observerCount: 0, spareCount },
    durationMs: 3_000,
    livenessBoundMs: 8_000,
    workload: 'registers',
    variesServers: false,
    faults: [{ name: 'scenario', weight: 1, durationMostMs: 0, begin }],
    ...options,
  }
}

function advance(
  targets: FaultTargets,
  steps: Generator<() => boolean>,
  isSo: () => boolean,
): void {
  const next = isSo() ? steps.next() : { done: false, value: isSo }
  if (next.done === true) return
  const run = (): void => advance(targets, steps, next.value)
  targets.world.scheduler.after(200, 'nemesis', 'continues the scenario', run)
}

/** A condition that holds once this much virtual time has passed. */
export function elapsed({ world: { scheduler } }: FaultTargets, durationMs: number): () => boolean {
  const untilUs = scheduler.nowUs + durationMs * usPerMs
  return () => scheduler.nowUs > untilUs
}

interface Party {
  readonly host: Host
}

export function block({ network }: FaultTargets, from: Party, to: Party): void {
  network.block(from.host.name, to.host.name, 'network.partition')
}

export function unblock({ network }: FaultTargets, from: Party, to: Party): void {
  network.unblock(from.host.name, to.host.name, 'network.partition')
}

export function isolate(targets: FaultTargets, server: EnsembleServer): void {
  for (const other of [...targets.servers, ...targets.clients]) {
    block(targets, server, other)
    block(targets, other, server)
  }
}

export function othersOf(
  { ensemble }: FaultTargets,
  server: EnsembleServer,
): readonly EnsembleServer[] {
  return ensemble!.servers.filter((other) => other !== server)
}

export function separate(targets: FaultTargets, one: EnsembleServer, other: EnsembleServer): void {
  block(targets, one, other)
  block(targets, other, one)
}

/** Heals the partition. The connections that it held are reset, so no delayed entries arrive. */
export function join(targets: FaultTargets, one: EnsembleServer, other: EnsembleServer): void {
  disconnect(targets, one, other.host.name)
  disconnect(targets, other, one.host.name)
  unblock(targets, one, other)
  unblock(targets, other, one)
}
