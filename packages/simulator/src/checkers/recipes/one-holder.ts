import type { CommittedTree } from '../../history/committed-tree.ts'
import type { ModelChange } from '../../history/model-tree.ts'
import type { Holding, Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-history.ts'
import { type Checker, committingTypes } from '../checker.ts'

/**
 * No process believes that it holds a lock, lease, leadership, queue item or share once the deletion of its node is committed. A rival is
 * granted it only after that commit (`lock-exclusion`, `partition-shares`), so the two never overlap in real time.
 *
 * Nor does a client delete the node under its own running job, even one that has outlived `lost`.
 *
 * A deletion that another client has requested is exempt, because the holder cannot foresee it.
 */
export class OneHolder implements Checker {
  readonly name = 'one-holder'
  readonly reads: Checker['reads'] = [...committingTypes, 'holding']
  readonly #committed: CommittedTree
  readonly #holdingByPath = new Map<string, Holding>()
  #changeCount = 0

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    const { changes } = this.#committed.now
    while (this.#changeCount < changes.length) {
      const change = changes[this.#changeCount++]!
      const holding = change.type === 'deleted' ? this.#holdingByPath.get(change.path) : undefined
      if (holding === undefined) continue
      this.#holdingByPath.delete(change.path)
      const problem = problemOf(holding, change)
      if (problem !== undefined) return problem
    }
    return observation.type === 'holding' ? this.#add(observation) : undefined
  }

  #add(holding: Holding): string | undefined {
    const { client, session, pathPrefix } = holding
    const { changes } = this.#committed.now
    // The node of an abandoned attempt may be deleted after the next attempt has created its own.
    const newest = changes.findLast(
      ({ type, path, node }) =>
        type === 'created' && node.owner === session && path.startsWith(pathPrefix),
    )
    const last = changes.findLast(
      ({ path, node }) => node.owner === session && path === newest?.path,
    )
    if (last === undefined)
      return holding.isBelieved()
        ? `${client} believes that it holds ${pathPrefix}, which its session has never owned`
        : undefined
    if (last.type === 'deleted') return problemOf(holding, last)
    this.#holdingByPath.set(last.path, holding)
    return undefined
  }
}

function problemOf(holding: Holding, { path, header }: ModelChange): string | undefined {
  const isRequested = header.cxid !== 0
  if (isRequested && header.clientId !== holding.session) return undefined
  if (isRequested && holding.isWorking?.() === true)
    return `${holding.client} has deleted ${path} at ${formatZxid(header.zxid)}, although its job is still running`
  if (!holding.isBelieved()) return undefined
  const cause = isRequested ? 'it has deleted that node' : 'its session has expired'
  return `${holding.client} still believes that it holds ${path}, although ${cause} at ${formatZxid(header.zxid)}`
}
