/**
 * Decides who holds a lock or leads an election, from the names in its queue.
 *
 * 1. A node is a holder only if its client has nothing to wait for, whichever library created it.
 * 2. A node is a waiter only if an earlier node of the same recipe blocks it. Curator's mutex, read-write lock and latch, and kazoo's
 *    locks, ignore each other's nodes, while Quorate's wait for all of them.
 * 3. Any other node is undecided.
 */
import type { Sequenced } from '@quorate/recipes/foundation/sequence'
import { latchKind } from '@quorate/recipes/lock/lock-names'
import type { Lock, LockContender } from '../../contract/locks.ts'

export interface Contender extends Pick<LockContender, 'name' | 'mode' | 'layout'> {
  readonly parent: string
  readonly status: 'holder' | 'waiter' | 'undecided'
}

/** A recipe's clients, in queue order. */
export interface Recognized extends Pick<Lock, 'path' | 'recipe'> {
  readonly contenders: readonly Contender[]
}

interface Kind extends Pick<LockContender, 'mode' | 'layout'> {
  /** Nodes of one family always wait for each other. */
  readonly family: 'mutex' | 'read-write' | 'kazoo' | 'latch' | 'lease'
}

export const leaseKind = 'lease-'

const kindByName: Readonly<Record<string, Kind>> = {
  'lock-': { family: 'mutex', mode: 'exclusive', layout: 'curator' },
  __WRIT__: { family: 'read-write', mode: 'exclusive', layout: 'curator' },
  __READ__: { family: 'read-write', mode: 'shared', layout: 'curator' },
  __lock__: { family: 'kazoo', mode: 'exclusive', layout: 'kazoo' },
  __rlock__: { family: 'kazoo', mode: 'shared', layout: 'kazoo' },
  [latchKind]: { family: 'latch', mode: 'exclusive', layout: 'curator' },
  [leaseKind]: { family: 'lease', mode: 'shared', layout: 'curator' },
}

/** Names that end in an ordinary word, such as `lock-`, also need Curator's prefix. */
export function hasKnownName({ name, kind }: Sequenced): boolean {
  return kind.startsWith('__') || /^_c_[\da-f-]+-(?:lock|latch|lease)-/.test(name)
}

export function contenderOf(
  parent: string,
  { name, kind }: Sequenced,
  status: Contender['status'],
): Contender {
  const { mode, layout } = kindByName[kind]!
  return { parent, name, mode, layout, status }
}

/** Returns undefined if no name looks like that of a lock's node, as with `block-0000000001`. */
export function recognizeQueue(path: string, queue: readonly Sequenced[]): Recognized | undefined {
  if (queue.length > 0 && queue.every(hasKnownName))
    return { path, recipe: recipeOf(queue), contenders: rank(path, queue) }
  if (!queue.some((node) => hasKnownName(node) || /(?<![a-z])lock-/.test(node.name)))
    return undefined
  const contenders = queue.map((node) => contenderOf(path, node, 'undecided'))
  return { path, recipe: 'unknown', contenders }
}

function recipeOf(queue: readonly Sequenced[]): Lock['recipe'] {
  const kinds = queue.map(({ kind }) => kindByName[kind]!)
  if (kinds[0]!.family === 'latch') return 'leader-latch'
  const isReadWrite = kinds.some(({ family, mode }) => family === 'read-write' || mode === 'shared')
  return isReadWrite ? 'read-write-lock' : 'mutex'
}

function rank(path: string, queue: readonly Sequenced[]): Contender[] {
  const earlier = { nodes: new Set<Kind['family']>(), writers: new Set<Kind['family']>() }
  const hasKazooWriter = queue.some(({ kind }) => kind === '__lock__')
  return queue.map((node) => {
    const { family, mode } = kindByName[node.kind]!
    const blockers = mode === 'shared' ? earlier.writers : earlier.nodes
    // In kazoo 2.8 and earlier, a reader that has not been granted the lock yet also waits for later writers.
    const isFree = blockers.size === 0 && !(node.kind === '__rlock__' && hasKazooWriter)
    const status = isFree ? 'holder' : blockers.has(family) ? 'waiter' : 'undecided'
    earlier.nodes.add(family)
    if (mode === 'exclusive') earlier.writers.add(family)
    return contenderOf(path, node, status)
  })
}
