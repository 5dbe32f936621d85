/** Strategies that select the next instance among the available ones. */
import type { Random } from '@quorate/client/core'
import type { ServiceInstance } from './service-instance.ts'

/** An available instance and the number of this provider's `using` jobs that are running on it. */
export interface Candidate<P> {
  readonly instance: ServiceInstance<P>
  readonly inFlightCount: number
}

/** Selects an instance. `candidates` is never empty and is ordered by id. */
export type Strategy<P> = (candidates: readonly Candidate<P>[]) => ServiceInstance<P>

/**
 * A built-in strategy or a custom function.
 *
 * - `roundRobin`: each instance in order of id.
 * - `random`: a random instance.
 * - `leastUsed`: the instance with the fewest running `using` jobs of this provider, with round
 *   robin for ties.
 * - `sticky`: the same instance while it is available, then a random one.
 */
export type StrategyChoice<P> = 'roundRobin' | 'random' | 'leastUsed' | 'sticky' | Strategy<P>

export function strategyOf<P>(choice: StrategyChoice<P>, random: Random): Strategy<P> {
  switch (choice) {
    case 'roundRobin':
      return roundRobin()
    case 'random':
      return anyOf(random)
    case 'leastUsed':
      return leastUsed()
    case 'sticky':
      return sticky(random)
    default:
      return choice
  }
}

/** Tracks the last id rather than an index, so that adding or removing an instance does not skip or repeat others. */
function roundRobin<P>(): Strategy<P> {
  let last: string | undefined
  return (candidates) => {
    const at = last === undefined ? 0 : candidates.findIndex(({ instance }) => instance.id > last!)
    const { instance } = candidates[Math.max(0, at)]!
    last = instance.id
    return instance
  }
}

function anyOf<P>(random: Random): Strategy<P> {
  return (candidates) => candidates[Math.floor(random.next() * candidates.length)]!.instance
}

function leastUsed<P>(): Strategy<P> {
  const next = roundRobin<P>()
  return (candidates) => {
    const least = Math.min(...candidates.map(({ inFlightCount }) => inFlightCount))
    return next(candidates.filter(({ inFlightCount }) => inFlightCount === least))
  }
}

function sticky<P>(random: Random): Strategy<P> {
  const any = anyOf<P>(random)
  let id: string | undefined
  return (candidates) => {
    const kept = candidates.find(({ instance }) => instance.id === id)
    const instance = kept?.instance ?? any(candidates)
    id = instance.id
    return instance
  }
}
