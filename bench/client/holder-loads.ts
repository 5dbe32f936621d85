/** The loads of holder.ts. Each makes all its calls at once. */

export interface HolderLoad {
  readonly name: string
  readonly operation: 'get' | 'set'
  readonly calls: number
  /** The size of each value that is written. */
  readonly bytes?: number
  readonly deadlineMs?: number
  /** The interval between other reads, which begin before the load and continue during it. */
  readonly trickleMs?: number
}

/** One line of input to a client's process. The reply is one line with an {@link Outcome}. Both are JSON. */
export interface LoadRequest extends HolderLoad {
  readonly address: string
}

export interface Outcome {
  readonly elapsedMs: number
  /** The calls that missed their deadline. Any other failure ends the client's process. */
  readonly failures: number
}

export const readsBesideTrickle: HolderLoad = {
  name: '3,000 reads beside a trickle',
  operation: 'get',
  calls: 3_000,
  trickleMs: 10,
}

export const readsWithDeadline: HolderLoad = {
  name: '5,000 reads with a deadline of 600 ms',
  operation: 'get',
  calls: 5_000,
  deadlineMs: 600,
}

export const writeLoads: readonly HolderLoad[] = [
  { name: '2,000 writes of 1 KB', operation: 'set', calls: 2_000, bytes: 1_000 },
  { name: '40 writes of 200 KB', operation: 'set', calls: 40, bytes: 200_000 },
]

/** The name of a load in the results. */
export function caseOf(load: HolderLoad, server: string): string {
  return `${load.name}, ${server} server`
}
