import { OpCode } from '@quorate/protocol/client/op-code'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { ModelChange } from '../../history/model-tree.ts'
import type { Holding, Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { type Checker, committingTypes } from '../checker.ts'

/**
 * No process believes that it holds a lock, lease, leadership, queue item or share once the deletion of its node is committed. A rival is
 * granted it only after that commit (`lock-exclusion`, `partition-shares`), so the two never overlap in real time.
 *
 * By that commit, the process has also ended every synchronous step that its lease allowed it to begin.
 *
 * Nor does a client delete the node under its own running job, even one that has outlived `lost`. Closing the session is the exception: the
 * application has asked for that, so the job only has to be notified first.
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
  const { client, session } = holding
  const isRequested = header.cxid !== 0
  if (isRequested && header.clientId !== session) return undefined
  const at = formatZxid(header.zxid)
  const isClose = header.type === OpCode.closeSession
  if (isRequested && !isClose && holding.isWorking?.() === true)
    return `${client} has deleted ${path} at ${at}, although its job is still running`
  const request = isClose ? 'it has closed its session' : 'it has deleted that node'
  const cause = isRequested ? request : 'its session has expired'
  if (holding.isInStep?.() === true)
    return `${client} is still in a step under ${path}, although ${cause} at ${at}`
  return holding.isBelieved()
    ? `${client} still believes that it holds ${path}, although ${cause} at ${at}`
    : undefined
}
