import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import { firstState } from '../../history/node-states.ts'
import type { Looked, Observation, Rested } from '../../history/observation.ts'
import { SiblingChronicle } from '../../history/sibling-chronicle.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/** What a process has seen of a parent's children. */
interface View {
  /** The last committed transaction at the time of the process's last query. */
  askedAt: Zxid
  /** By path, the index of the state in which the process last saw each node. */
  readonly stateByPath: Map<string, number>
}

/**
 * Clients see an accurate view of a group, a party, the instances of a service or a shared value.
 *
 * 1. Each member appears in a state that it had at some time, which may be absence. That state is never a future one, and never older than
 *    the one that the client saw last.
 * 2. The answer to a query is at least as recent as the query.
 * 3. After a period without changes, every client sees exactly the current state.
 */
export class MemberViews implements Checker {
  readonly name = 'member-views'
  readonly reads: Checker['reads'] = ['lookBegun', 'looked', 'memberEnded', 'rested']
  readonly #committed: CommittedTree
  readonly #siblings: SiblingChronicle
  readonly #viewsByClient = new Map<string, Map<string, View>>()

  constructor(committed: CommittedTree, options: { readonly root: string }) {
    this.#committed = committed
    this.#siblings = new SiblingChronicle(committed, options.root)
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'lookBegun':
        this.#viewOf(observation).askedAt = this.#committed.now.lastZxid
        return undefined
      case 'looked':
        return this.#looked(observation)
      case 'memberEnded':
        this.#viewsByClient.delete(observation.client)
        return undefined
      case 'rested':
        return this.#rested(observation)
      default:
        return undefined
    }
  }

  #viewOf({ client, parent }: { readonly client: string; readonly parent: string }): View {
    const views = this.#viewsByClient.get(client) ?? new Map<string, View>()
    this.#viewsByClient.set(client, views)
    const view = views.get(parent) ?? { askedAt: 0, stateByPath: new Map<string, number>() }
    views.set(parent, view)
    return view
  }

  #looked(looked: Looked): string | undefined {
    const { client, parent, isAnswer } = looked
    const values = this.#byPath(parent, looked.values)
    const { askedAt, stateByPath } = this.#viewOf(looked)
    const tree = this.#committed.now
    const from = isAnswer ? askedAt : 0
    const to = tree.lastZxid
    for (const path of new Set([...this.#siblings.everBelow(parent), ...values.keys()])) {
      const value = values.get(path)
      const isSo = (node: { readonly data: string | null } | undefined): boolean =>
        node === undefined ? value === undefined : (node.data ?? '') === value
      const last = stateByPath.get(path) ?? 0
      const state = firstState(tree.statesOf(path), { from, to }, isSo, last)
      if (state === undefined) {
        const between = `between ${formatZxid(from)} and ${formatZxid(to)}`
        return `${client} sees ${value ?? 'nothing'} in ${path}, a state that it did not have ${between} or that is older than one already seen`
      }
      stateByPath.set(path, state)
    }
    return undefined
  }

  /** Rekeys values by path. If a recipe reports only values, each node's initial value is unique and identifies it in the history. */
  #byPath<V>(parent: string, values: ReadonlyMap<string, V>): ReadonlyMap<string, V> {
    if ([...values.keys()].every((key) => key.startsWith('/'))) return values
    const pathByValue = new Map<string, string>()
    for (const path of this.#siblings.everBelow(parent))
      pathByValue.set(this.#committed.now.statesOf(path)[0]?.node?.data ?? '', path)
    return new Map(
      [...values].map(([key, value]) => [pathByValue.get(key) ?? `${parent}/${key}`, value]),
    )
  }

  #rested({ client, views }: Rested): string | undefined {
    for (const [parent, view] of views) {
      const seen = this.#byPath(parent, view)
      const children = this.#siblings.at(parent, this.#committed.now.lastZxid)
      for (const [path, { data }] of children) {
        if (!seen.has(path)) return `${client} does not see ${path} at the end`
        const value = seen.get(path)
        if (value !== undefined && value !== (data ?? ''))
          return `${client} sees ${value} in ${path} at the end, but it holds ${data}`
      }
      for (const path of seen.keys())
        if (!children.has(path)) return `${client} sees ${path} at the end, but it does not exist`
    }
    return undefined
  }
}
