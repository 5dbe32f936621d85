/**
 * The plan behind `quorate apply`, `quorate import` and the console's import and copy (ADR 110).
 *
 * 1. A step follows only from the source and from what was seen of the tree, so every pass over the steps gives the same ones.
 * 2. A step records what it has seen, and `step-operations.ts` makes its write conditional on that.
 * 3. Each node follows its parent, and the deletes come last, children first. After any prefix of the steps, a new plan does the rest.
 *
 * The steps are not kept, because the values of a large export do not fit in memory.
 */
import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Acl } from '@quorate/client'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { ancestorsOf, parentOf } from '@quorate/protocol/client/path-relations'
import { isAbove } from '../undo/node-states.ts'
import type { ExportedNode } from './export-format.ts'
import { hasValue, type LiveTree, type SeenNode } from './live-tree.ts'

/** A node as it is to be. Of an existing node, an undefined `data` or `acl` and a lower `version` leave that part as it is. */
export interface WantedNode extends Omit<ExportedNode, 'data'> {
  readonly data: Uint8Array | null | undefined
  /** Whether the user must be able to create children of the new node, whatever its ACL says. */
  readonly needsCreate: boolean
  /** It lies above the subtree, and so is neither compared nor counted. */
  readonly isAncestor?: boolean
  /** Further operations in the transaction that writes its new value. */
  readonly alongside?: readonly MultiOp[] | undefined
}

export type Change = 'value' | 'ACL' | 'version'

export type Step =
  | { readonly action: 'create'; readonly path: string; readonly node: WantedNode }
  | {
      /** A kept node is not written, even if it has `changes`. */
      readonly action: 'update' | 'keep'
      readonly path: string
      readonly node: WantedNode
      readonly seen: SeenNode
      readonly changes: readonly Change[]
    }
  | { readonly action: 'delete'; readonly path: string; readonly seen: SeenNode }

export interface PlanParts {
  readonly root: string
  readonly live: LiveTree
  /** Parents first. It is called for each pass. */
  readonly nodes: () => Iterable<WantedNode>
  /** Whether the existing nodes that differ are written. */
  readonly overwrites: boolean
  /** Seen nodes, children first. */
  readonly deleted: readonly string[]
}

/** A step that cannot succeed. */
export interface Obstacle {
  readonly path: string
  readonly note: string
}

const noChanges: readonly Change[] = []

export class SubtreePlan {
  readonly root: string
  readonly live: LiveTree
  readonly #parts: PlanParts

  constructor(parts: PlanParts) {
    this.root = parts.root
    this.live = parts.live
    this.#parts = parts
  }

  *steps(): Generator<Step> {
    const { live, nodes, overwrites, deleted } = this.#parts
    for (const node of nodes()) {
      const { path } = node
      const seen = live.get(path)
      if (seen === undefined) yield { action: 'create', path, node }
      else {
        const changes = node.isAncestor ? noChanges : changesOf(node, seen)
        const action = overwrites && changes.length > 0 ? 'update' : 'keep'
        yield { action, path, node, seen, changes }
      }
    }
    for (const path of deleted) yield { action: 'delete', path, seen: live.get(path)! }
  }

  /** The steps that write. */
  writes(): IteratorObject<Step> {
    return this.steps().filter(({ action }) => action !== 'keep')
  }

  /** An ephemeral node can have no children, and a value that is written to it vanishes with its session. */
  ephemeralObstacles(): readonly Obstacle[] {
    if (!this.live.hasEphemeral) return []
    const paths = this.writes()
      .map(({ action, path }) => (action === 'create' ? parentOf(path) : path))
      .filter((path) => this.live.get(path)?.type === 'ephemeral')
    const note = 'it is an ephemeral node, which belongs to a session and can have no children'
    return [...new Set(paths)].map((path) => ({ path, note }))
  }

  /** Equal for two plans of one source exactly if they make the same writes to nodes in the same state. */
  token(source: Uint8Array): string {
    const digest = createHash('sha256').update(source)
    for (const step of this.writes()) {
      const { czxid, version, aversion } = ('seen' in step && step.seen.stat) || {}
      const changes = 'changes' in step ? step.changes : noChanges
      digest.update(
        `\0${step.action} ${czxid} ${version} ${aversion} ${changes.join()} ${step.path}`,
      )
    }
    return digest.digest('base64url')
  }
}

/** The root's parent, preceded by its own missing ancestors. */
export function ancestorNodes(
  { root, live }: Pick<PlanParts, 'root' | 'live'>,
  acl: readonly Acl[] | undefined,
): readonly WantedNode[] {
  if (root === '/') return []
  const parent = parentOf(root)
  const above = ancestorsOf(root)
  const existingAt = above.findLastIndex((path) => live.get(path) !== undefined)
  const data = new Uint8Array(0)
  return above
    .filter((path, at) => at > existingAt || path === parent)
    .map((path) => ({ path, data, acl, type: 'persistent', needsCreate: true, isAncestor: true }))
}

export function changesOf(
  { data, acl, version = 0 }: WantedNode,
  seen: SeenNode,
): readonly Change[] {
  const changes: Change[] = []
  if (data !== undefined && !hasValue(seen, data)) changes.push('value')
  if (acl !== undefined && !isDeepStrictEqual(seen.acl, acl)) changes.push('ACL')
  if (seen.stat !== undefined && isAbove(version, seen.stat.version)) changes.push('version')
  return changes
}

/** Says in what an existing node differs. */
export function noteOf({ seen, changes }: Extract<Step, { changes: unknown }>): string {
  if (seen.value === undefined) return 'not readable'
  const named = changes.length > 1 ? changes.filter((it) => it !== 'version') : changes
  return named.join(' and ')
}
