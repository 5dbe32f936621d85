import type { CommittedTree } from '../../history/committed-tree.ts'
import { firstState } from '../../history/node-states.ts'
import type { ModelNode } from '../../history/model-tree.ts'
import type {
  BarrierEntered,
  BarrierLeft,
  BarrierReported,
  Observation,
} from '../../history/observation.ts'
import { SiblingChronicle } from '../../history/sibling-chronicle.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * No client passes a barrier that should block it.
 *
 * 1. If a client's wait for a barrier or removal of it succeeds, the barrier was absent at some time during the call. If a client sets a
 *    barrier, it was present at some time during the call.
 * 2. A client enters a double barrier only after the required number of members were in it at the same time.
 * 3. A client leaves a double barrier only after all others that were members when it began to leave. Later arrivals belong to the next
 *    round.
 */
export class BarrierPassages implements Checker {
  readonly name = 'barrier-passages'
  readonly reads: Checker['reads'] = ['barrierTold', 'barrierEntered', 'barrierLeft']
  readonly #committed: CommittedTree
  readonly #siblings: SiblingChronicle

  /** @param root the parent of all double barriers */
  constructor(committed: CommittedTree, { root }: { readonly root: string }) {
    this.#committed = committed
    this.#siblings = new SiblingChronicle(committed, root)
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'barrierTold':
        return this.#told(observation)
      case 'barrierEntered':
        return this.#entered(observation)
      case 'barrierLeft':
        return this.#left(observation)
      default:
        return undefined
    }
  }

  #told({ client, path, isUp, from }: BarrierReported): string | undefined {
    const { now } = this.#committed
    const states = now.statesOf(path)
    const to = now.lastZxid
    const isSo = (node: ModelNode | undefined): boolean => (node !== undefined) === isUp
    if (firstState(states, { from, to }, isSo) !== undefined) return undefined
    const between = `between ${formatZxid(from)} and ${formatZxid(to)}`
    return `${client} was told that ${path} ${isUp ? 'is set' : 'is gone'}, but that was never true ${between}`
  }

  #entered({ client, path, memberCount }: BarrierEntered): string | undefined {
    const to = this.#committed.now.lastZxid
    const isFull = (nodes: ReadonlyMap<string, ModelNode>): boolean =>
      membersOf(path, nodes).length >= memberCount
    if (this.#siblings.wasSo(path, { from: 0, to }, isFull)) return undefined
    return `${client} entered ${path} by ${formatZxid(to)}, but it never had ${memberCount} members`
  }

  #left({ client, path, session, from }: BarrierLeft): string | undefined {
    const to = this.#committed.now.lastZxid
    const others = membersOf(path, this.#siblings.at(path, from)).filter(
      ([, { owner }]) => owner !== session,
    )
    const left = others.find(
      ([member]) => !this.#siblings.wasSo(path, { from, to }, (nodes) => !nodes.has(member)),
    )
    if (left === undefined) return undefined
    return `${client} left ${path} between ${formatZxid(from)} and ${formatZxid(to)}, but ${left[0]} was a member the whole time`
  }
}

function membersOf(
  path: string,
  nodes: ReadonlyMap<string, ModelNode>,
): readonly (readonly [string, ModelNode])[] {
  return [...nodes].filter(([child]) => child !== `${path}/ready`)
}
