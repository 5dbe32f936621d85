/** What an undo has found and done. It never has a value, and can be sent as JSON. */
import type { Step } from './undo-plan.ts'
import type { UndoTarget } from './undo-request.ts'

/** A run of deletes. */
export interface Deletion {
  /** Selects this run again: with `deleted` for the same path, and otherwise for `top`. */
  readonly target: UndoTarget
  /** The deepest path that has all its nodes at or below it. */
  readonly top?: string
  readonly startMs: number
  readonly endMs: number
  readonly nodeCount: number
  readonly valueBytes: number
  /** Who deleted, as far as the user may know. The session is hexadecimal. */
  readonly clients: readonly {
    readonly session: string
    readonly address: string | undefined
    readonly identities: readonly string[]
  }[]
}

export interface Findings {
  /** The run that is undone. Without `deleted`, the run that had half deleted a subtree at the time or the zxid. */
  readonly deletion: Deletion | undefined
  /** The latest and the largest of the other runs, without `clients`. */
  readonly otherDeletions: readonly Deletion[]
  /** Deleted ephemeral nodes whose owners must register again. */
  readonly ephemerals: readonly { readonly path: string; readonly owner: string }[]
  /** The nodes whose values are gone. */
  readonly lost: readonly string[]
  /** Those of them whose values `quorate history --forget` has hidden. */
  readonly forgotten: readonly string[]
  /** These include the names that newer nodes have taken. */
  readonly conflicts: readonly { readonly path: string; readonly reason: string }[]
  /** Sentences for the operator. */
  readonly warnings: readonly string[]
}

export interface UndoReport extends Findings {
  readonly create: readonly string[]
  readonly change: readonly { readonly path: string; readonly fields: readonly string[] }[]
  readonly delete: readonly string[]
  readonly keep: readonly string[]
}

export function reportOf(steps: readonly Step[], findings: Findings): UndoReport {
  const sound = steps.filter(({ problem }) => problem === undefined)
  const paths = (test: (step: Step) => boolean): string[] =>
    sound.filter(test).map(({ path }) => path)
  return {
    create: paths(({ creates }) => creates),
    change: sound
      .filter(({ changes }) => changes.length > 0)
      .map(({ path, changes: fields }) => ({ path, fields })),
    delete: paths(({ deletes }) => deletes),
    keep: paths(({ isKept }) => isKept),
    ...findings,
    conflicts: findings.conflicts.concat(
      steps
        .filter(({ problem, conflict }) => (problem ?? conflict) !== undefined)
        .map(({ path, problem, conflict }) => ({ path, reason: problem ?? conflict! })),
    ),
  }
}
