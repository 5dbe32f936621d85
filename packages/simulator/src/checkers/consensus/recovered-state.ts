import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { Tree } from '@quorate/tree/tree'
import type { Restored } from '../../history/backup-observation.ts'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { Observation } from '../../history/observation.ts'
import { digestOf, type NodeView, type TreeView } from '../../history/tree-view.ts'
import { CommittedCursor, formatZxid } from '../../history/txn-chronicle.ts'
import { type Checker, committingTypes } from '../checker.ts'

/**
 * Every state observed at startup, after a load or at the end equals the result of applying the history to an empty tree.
 *
 * 1. At a given zxid, all servers have the same digest, which equals that of a real tree built from the history. A digest at an uncommitted
 *    zxid is compared with that tree once the zxid is committed.
 * 2. A state at the end of the history matches the model tree, node by node and session by session.
 * 3. The digest recorded in each transaction matches the tree's.
 * 4. At the end, all serving servers have the same state, which includes the whole history.
 * 5. A restore of a backup gives the state at a committed transaction, or at the start of an epoch.
 */
export class RecoveredState implements Checker {
  readonly name = 'recovered-state'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'digestMismatched',
    'digest',
    'settled',
    'restored',
  ]
  readonly #committed: CommittedTree
  readonly #hasModel: boolean
  readonly #cursor: CommittedCursor
  readonly #tree: Tree
  readonly #digests = new Map<Zxid, string>()
  /** Digests that were reported for a transaction before it was committed. */
  readonly #early = new Map<Zxid, { readonly server: string; readonly digest: string }>()
  #mismatchZxid: number | undefined

  /** @param hasModel false for one group of a partitioned tree, whose nodes `stored-copies` compares in place of rule 2 */
  constructor(committed: CommittedTree, hasModel = true) {
    this.#hasModel = hasModel
    this.#committed = committed
    this.#cursor = new CommittedCursor(committed.chronicle)
    this.#tree = new Tree({
      extendedTypesEnabled: true,
      digestMismatched: ({ zxid }) => {
        this.#mismatchZxid = zxid
      },
    })
    this.#tree.createSystemNodes()
    this.#digests.set(0, digestOf(this.#tree))
  }

  observe(observation: Observation): string | undefined {
    return this.#advance() ?? this.#look(observation)
  }

  #look(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'digestMismatched':
        return `${observation.server} reports a digest mismatch at ${formatZxid(observation.zxid)}`
      case 'digest':
        return this.#compareDigest(observation)
      case 'recovered':
      case 'loaded':
        return this.#compare(observation.server, observation.view)
      case 'restored':
        return observation.ensemble === 0 ? this.#restored(observation) : undefined
      case 'settled':
        return observation.isServing ? this.#settled(observation) : undefined
      default:
        return undefined
    }
  }

  #advance(): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { zxid, bytes } = next
      this.#tree.apply(bytes, 0, bytes.length)
      if (this.#mismatchZxid !== undefined)
        return `the digest of transaction ${formatZxid(this.#mismatchZxid)} does not match the resulting tree`
      const digest = digestOf(this.#tree)
      this.#digests.set(zxid, digest)
      const early = this.#early.get(zxid)
      if (early === undefined) continue
      this.#early.delete(zxid)
      if (early.digest !== digest) return digestProblem({ ...early, zxid, expected: digest })
    }
    return undefined
  }

  #restored({ command, state }: Restored): string | undefined {
    if (state === undefined) return undefined
    if (!this.#digests.has(state.zxid) && counterOf(state.zxid) !== 0)
      return `${command} ends at ${formatZxid(state.zxid)}, which has not been committed`
    return this.#compareDigest({ server: command, ...state })
  }

  #settled({
    server,
    view,
  }: {
    readonly server: string
    readonly view: TreeView
  }): string | undefined {
    const { zxid } = this.#committed.chronicle.lastCommitted
    return view.lastZxid === zxid
      ? this.#compare(server, view)
      : `${server} ends with ${formatZxid(view.lastZxid)}; the history ends at ${formatZxid(zxid)}`
  }

  #compare(server: string, view: TreeView): string | undefined {
    const { lastZxid, digest } = view
    const model = this.#hasModel ? this.#committed.now : undefined
    const problem =
      lastZxid === model?.lastZxid
        ? (nodesProblem(model.nodes, view.nodes) ??
          timeoutsProblem(model.timeoutMsBySession, view.timeoutMsBySession))
        : undefined
    return problem === undefined
      ? this.#compareDigest({ server, zxid: lastZxid, digest })
      : `${server} recovered a wrong state: ${problem}`
  }

  #compareDigest(told: {
    readonly server: string
    readonly zxid: Zxid
    readonly digest: string
  }): string | undefined {
    const { server, zxid, digest } = told
    const expected = this.#digests.get(zxid) ?? this.#early.get(zxid)?.digest
    if (expected === undefined) this.#early.set(zxid, { server, digest })
    return expected === undefined || expected === digest
      ? undefined
      : digestProblem({ ...told, expected })
  }
}

function digestProblem(problem: {
  readonly server: string
  readonly zxid: Zxid
  readonly digest: string
  readonly expected: string
}): string {
  const { server, zxid, digest, expected } = problem
  return `${server} has a wrong tree at ${formatZxid(zxid)}: its digest is ${digest}; expected ${expected}`
}

function timeoutsProblem(
  all: TreeView['timeoutMsBySession'],
  seen: TreeView['timeoutMsBySession'],
): string | undefined {
  for (const id of new Set([...all.keys(), ...seen.keys()])) {
    const expected = all.get(id)
    const found = seen.get(id)
    if (expected !== found) return `session ${id} has the timeout ${found}; expected ${expected}`
  }
  return undefined
}

function nodesProblem(
  all: ReadonlyMap<string, NodeView>,
  seen: ReadonlyMap<string, NodeView>,
): string | undefined {
  for (const path of new Set([...all.keys(), ...seen.keys()])) {
    const problem = nodeProblem(path, all.get(path), seen.get(path))
    if (problem !== undefined) return problem
  }
  return undefined
}

function nodeProblem(
  path: string,
  expected: NodeView | undefined,
  found: NodeView | undefined,
): string | undefined {
  if (expected === undefined || found === undefined)
    return expected === found
      ? undefined
      : `${path} is ${found === undefined ? 'missing' : 'present but should not be'}`
  for (const field of Object.keys(found) as (keyof NodeView)[]) {
    if (expected[field] !== found[field])
      return `${field} of ${path} is ${found[field]}; expected ${expected[field]}`
  }
  return undefined
}
