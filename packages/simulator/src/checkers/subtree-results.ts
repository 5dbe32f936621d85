import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { describe } from '../client/operation.ts'
import type { CommittedTree } from '../history/committed-tree.ts'
import type { Observation, Replied } from '../history/observation.ts'
import { formatZxid } from '../history/txn-chronicle.ts'
import { effectiveBodies } from '../history/txn-steps.ts'
import { subtreePaths } from '../workload/subtrees.ts'
import type { Checker } from './checker.ts'

/** A server that does not find the subtree to delete answers by itself, as for a read. There is no transaction. */
export function isMissingSubtree({ operation, err }: Replied): boolean {
  return operation?.type === 'deleteSubtree' && err === ErrorCode.NoNode
}

/**
 * The replies of the workload `subtrees` match the tree at their zxids.
 *
 * 1. A step of a recursive delete stays within its subtree and its limit, and leaves no orphan.
 * 2. A subtree is reported as missing only if it is.
 * 3. Counts of descendants and lists of ephemeral nodes are exact.
 */
export class SubtreeResults implements Checker {
  readonly name = 'subtree-results'
  readonly reads: Checker['reads'] = ['replied']
  readonly #committed: CommittedTree

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    if (observation.type !== 'replied') return undefined
    const { client, operation, zxid } = observation
    if (operation === undefined || !('path' in operation)) return undefined
    // A read-only server may show a state that is never committed.
    if (!subtreePaths.includes(operation.path) || !this.#committed.chronicle.isCommitted(zxid))
      return undefined
    const problem = this.#problem(observation, operation.path)
    return problem && `${describe(operation)} of ${client} at ${formatZxid(zxid)} ${problem}`
  }

  #problem(reply: Replied, top: string): string | undefined {
    const { operation, err, answer, session, zxid } = reply
    const committed = this.#committed
    const nodes = subtreePaths.filter((path) => isWithin(path, top) && committed.nodeAt(path, zxid))
    if (isMissingSubtree(reply) && nodes.length > 0) return 'misses a subtree that exists'
    if (err !== ErrorCode.Ok) return undefined
    switch (operation?.type) {
      case 'getAllChildrenNumber':
        return answer.count === nodes.length - 1
          ? undefined
          : `counts ${answer.count} descendants instead of ${nodes.length - 1}`
      case 'getEphemerals': {
        const owned = nodes.filter((path) => committed.nodeAt(path, zxid)!.owner === session)
        const [listed, expected] = [answer.children ?? [], owned].map((it) => it.toSorted().join())
        return listed === expected ? undefined : `lists [${listed}] instead of [${expected}]`
      }
      case 'deleteSubtree': {
        const deleted = effectiveBodies(committed.chronicle.entryOf(zxid)!.txn!).flatMap((body) =>
          body.type === OpCode.delete ? [body.path] : [],
        )
        const isRight =
          deleted.length <= operation.limit &&
          deleted.every((path) => isWithin(path, top) && !nodes.some((it) => isWithin(it, path)))
        return isRight ? undefined : `deletes [${deleted.join()}] and leaves [${nodes.join()}]`
      }
      default:
        return undefined
    }
  }
}

function isWithin(path: string, top: string): boolean {
  return path === top || path.startsWith(`${top}/`)
}
