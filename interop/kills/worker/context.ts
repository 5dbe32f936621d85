/** What the jobs of a worker share: the current client and the journal. */
import type { ZooKeeper } from '@quorate/client'
import { ZooKeeperError } from '@quorate/client'
import { RecipeError } from '@quorate/recipes'
import type { Prng } from '@quorate/simulator/prng'
import type { WorkerEvent } from '../events.ts'

export interface WorkerContext {
  readonly zk: ZooKeeper
  /** The name of the worker. */
  readonly name: string
  readonly random: Prng
  readonly lossPolicy: 'lease' | 'session'
  /** Resources outside ZooKeeper are one file, to which everybody appends. */
  readonly storeFile: string
  /** Whether the worker was told to start no new work. */
  readonly isResting: () => boolean
  /** Whether the client has ended, so that a new one must replace it. */
  readonly isOver: () => boolean
  readonly record: (event: WorkerEvent) => void
  readonly pause: (ms: number) => Promise<void>
}

/** Repeats `turn` until the worker stops working or its client ends. */
export async function repeat(
  place: WorkerContext,
  job: string,
  pauseMostMs: number,
  turn: () => Promise<void>,
): Promise<void> {
  while (!place.isResting() && !place.isOver()) {
    await attempt(place, job, turn)
    await place.pause(1 + place.random.below(pauseMostMs))
  }
}

/** Records errors of the client and the recipes in the journal. Any other error ends the process. */
export async function attempt(
  place: WorkerContext,
  job: string,
  turn: () => Promise<void>,
): Promise<void> {
  try {
    await turn()
  } catch (error) {
    recordFailure(place, job, error)
  }
}

export function recordFailure(place: WorkerContext, job: string, error: unknown): void {
  if (!isExpected(error)) throw error
  const applied = error instanceof ZooKeeperError ? error.applied : 'no'
  place.record({ type: 'failed', job, code: error.code, applied, isOver: place.isOver() })
}

export function isExpected(error: unknown): error is ZooKeeperError | RecipeError {
  return error instanceof ZooKeeperError || error instanceof RecipeError
}

/** Whether what failed may have been done all the same. */
export function isInDoubt(error: unknown): error is ZooKeeperError {
  return error instanceof ZooKeeperError && error.applied === 'unknown'
}

export function recordNotCounted(place: WorkerContext, counter: string, error: unknown): void {
  if (isInDoubt(error))
    place.record({ type: 'counted', counter, outcome: 'in doubt', code: error.code })
  else place.record({ type: 'counted', counter, outcome: 'not done' })
}
