/** Generates histories of writes and undos. A step adapts to the tree that it finds, so every shrunk history is valid too. */
import * as fc from 'fast-check'

export const top = '/r'
/** There are few paths, so that each is deleted several times. "/r/a-" sorts between "/r/a" and its children. */
const paths = [top, '/r/a', '/r/a-', '/r/a/x', '/r/a/x/y']
export const aclNames = ['open', 'owned', 'readOnly'] as const

/** Creates the node and its missing parents, or sets its value. It then sets the value `rewriteCount` more times. */
export interface Put {
  readonly type: 'put'
  readonly path: string
  readonly acl: string
  readonly isEmpty: boolean
  readonly rewriteCount: number
}

/** Deletes the subtree, if it exists. */
export interface Delete {
  readonly type: 'delete'
  readonly path: string
}

export interface Undo {
  readonly type: 'undo'
  readonly path: string
  /** Selects one of the earlier points, counted from the newest. */
  readonly age: number
  /** Only for the whole tree: the undo runs as a user who needs interim ACLs. */
  readonly isUnprivileged: boolean
}

export type Step =
  | Put
  | Delete
  | Undo
  | { readonly type: 'setAcl'; readonly path: string; readonly acl: string }
  | { readonly type: 'multi'; readonly parts: readonly (Put | Delete)[] }
  /** Adds a point that an undo selects by its time instead of its zxid. */
  | { readonly type: 'mark' }
  /** Undoes one of the earlier `delete` steps with `--deleted`. */
  | { readonly type: 'undoDeleted'; readonly age: number }

const plain = { noNullPrototype: true }
const path = fc.constantFrom(...paths)
const acl = fc.constantFrom(...aclNames)

const put = fc.record<Put>(
  {
    type: fc.constant('put'),
    path,
    acl,
    isEmpty: fc.constantFrom(false, false, false, false, true),
    // Small counts give different nodes equal versions, and the large one leaves a gap.
    rewriteCount: fc.constantFrom(0, 1, 1, 2, 6),
  },
  plain,
)
const remove = fc.record<Delete>({ type: fc.constant('delete'), path }, plain)
const undo = fc.record<Undo>(
  {
    type: fc.constant('undo'),
    path: fc.oneof(fc.constant(top), path),
    age: fc.nat(20),
    isUnprivileged: fc.boolean(),
  },
  plain,
)
const setAcl = fc.record({ type: fc.constant('setAcl'), path, acl }, plain)
const parts = fc.array(fc.oneof(put, remove), { minLength: 1, maxLength: 4 })
const multi = fc.record({ type: fc.constant('multi'), parts }, plain)
const undoDeleted = fc.record({ type: fc.constant('undoDeleted'), age: fc.nat(2) }, plain)

const step = fc.oneof<fc.WeightedArbitrary<Step>[]>(
  { arbitrary: put, weight: 7 },
  { arbitrary: remove, weight: 6 },
  { arbitrary: undo, weight: 4 },
  { arbitrary: undoDeleted, weight: 4 },
  { arbitrary: multi, weight: 2 },
  { arbitrary: setAcl, weight: 2 },
  { arbitrary: fc.constant({ type: 'mark' }), weight: 1 },
)

export const randomHistory: fc.Arbitrary<Step[]> = fc.array(step, { maxLength: 80, size: 'max' })
