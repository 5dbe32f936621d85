/** Compares the past with the present, and decides what to write. It does no I/O, and refuses before anything is written. */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, Perms } from '@quorate/client'
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'
import { maskDigests } from '@quorate/tree/acl/acl-check'
import {
  depthOf,
  isAbove,
  isUnwritten,
  sequenceOf,
  type LiveNode,
  type LiveNodes,
  type NodeState,
  type PastNode,
  type PastNodes,
  versionAfter,
} from './node-states.ts'
import { forCommonReaders, isMasked, type UserRights } from './interim-acl.ts'
import { denied, UndoError } from './undo-error.ts'

/** What happens to one node. A node that is deleted and created gets its earlier type back. */
export interface Step {
  readonly path: string
  readonly depth: number
  readonly parent: Step | undefined
  readonly past: PastNode | undefined
  readonly live: LiveNode | undefined
  deletes: boolean
  creates: boolean
  changes: ('value' | 'acl' | 'sequence' | 'version')[]
  /** The version to raise the node's to, or 0 if an ordinary write is enough. */
  version: number
  /** The counter to raise the node's to, or 0 if creating its children is enough. */
  sequence: number
  /** Set if the node needs another ACL until the end. */
  interimAcl: readonly Acl[] | undefined
  /** The same for the present node, if it is replaced. */
  replacedAcl?: readonly Acl[]
  /** How many of its children are created and deleted. */
  createdCount: number
  deletedCount: number
  hasSequentialChild: boolean
  /** It is newer than the time, but holds nodes that stay. */
  isKept: boolean
  /** Why the node is not put back. */
  problem: string | undefined
  /** A conflict that does not stop the step's writes. */
  conflict?: string | undefined
}

export interface States {
  readonly past: PastNodes
  /** It also has the parents of those paths, within the subtree. */
  readonly live: LiveNodes
  /** Set if nothing may be deleted. Of the live nodes, only those in `ownAcls` may get an interim ACL, because a repeat recognises no other. */
  readonly additive?: {
    readonly conflictByPath: ReadonlyMap<string, string>
    readonly ownAcls: ReadonlySet<string>
  }
}

export interface Comparison extends States {
  readonly root: string
  readonly rights: UserRights
  readonly requestBytesMax: number
  /** Whether a write at this time happened while the states were read. */
  readonly isConcurrent: (timeMs: number) => boolean
  /** What the history shows to have changed meanwhile. No Stat has the time of a deletion or of an ACL change. */
  readonly changedPaths: ReadonlySet<string>
}

export const concurrentChange = 'another client has changed it meanwhile'

/** @returns the steps, depth first @throws UndoError */
export function planUndo(comparison: Comparison): readonly Step[] {
  const { past, isConcurrent, changedPaths, additive } = comparison
  const steps = stepsOf(comparison)
  for (const step of steps) {
    const { path } = step
    step.conflict = additive?.conflictByPath.get(path)
    if (step.past === undefined && !past.has(path)) continue
    if (changedPaths.has(path) && !isBack(step)) step.problem = concurrentChange
    if (step.live === undefined || step.problem !== undefined) continue
    const { ephemeralOwner, mtime } = step.live.stat
    if (ephemeralOwner !== 0n) step.problem = step.past && 'an ephemeral node has its path'
    else if (additive !== undefined) continue
    else if (
      isConcurrent(mtime) &&
      !isPlaceholder(step.past, step.live) &&
      !hasValue(step.past, step.live)
    )
      step.problem = concurrentChange
    else
      step.deletes = step.past === undefined || hasOtherKind(step) || step.parent?.deletes === true
  }
  for (const step of steps.toReversed()) keepIfOccupied(step)
  for (const step of steps) compare(step)
  for (const step of steps) if (step.problem === undefined) complete(step, comparison)
  return steps
}

/** A step that does nothing yet for each node of either state, depth first. */
function stepsOf({ past, live }: States): Step[] {
  const nodes = Array.from(past, ([path, node]) => ({ key: sortKeyOf(path), path, node }))
  for (const path of live.keys())
    if (!past.has(path)) nodes.push({ key: sortKeyOf(path), path, node: undefined })
  const ancestors: Step[] = []
  return nodes
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ path, node }) => {
      while (ancestors.length > 0 && !isAtOrBelow(path, ancestors.at(-1)!.path)) ancestors.pop()
      const parent = ancestors.at(-1)?.path === parentOf(path) ? ancestors.at(-1) : undefined
      const depth = parent === undefined ? depthOf(path) : parent.depth + 1
      // prettier-ignore
      const step: Step = {
        path, depth, parent, past: node, live: live.get(path), deletes: false, creates: false, changes: [], version: 0, sequence: 0, interimAcl: undefined,
        createdCount: 0, deletedCount: 0, hasSequentialChild: false, isKept: false, problem: undefined, conflict: undefined,
      }
      ancestors.push(step)
      return step
    })
}

/** In the order of these keys, a node's descendants directly follow it. */
function sortKeyOf(path: string): string {
  return path.replaceAll('/', '\0')
}

/** A parent that a client has created again only to create a node below it. */
export function isPlaceholder(past: PastNode | undefined, { stat }: LiveNode): boolean {
  return (
    past !== undefined &&
    past.czxid !== stat.czxid &&
    isUnwritten(stat) &&
    (past.sequence > 0 || stat.cversion !== 0)
  )
}

export function hasValue(
  a: Pick<NodeState, 'value'> | undefined,
  { value }: Pick<NodeState, 'value'>,
): boolean {
  return a?.value && value ? Buffer.compare(a.value, value) === 0 : a?.value === value
}

function isBack({ past, live }: Step): boolean {
  if (live === undefined) return past === undefined
  return hasValue(past, live) && isDeepStrictEqual(past?.acl, live.acl)
}

export function hasOtherKind({ past, live }: Step): boolean {
  return (
    past?.kind !== undefined && live?.kind !== undefined && !isDeepStrictEqual(past.kind, live.kind)
  )
}

function keepIfOccupied(step: Step): void {
  if (!step.deletes) return
  step.deletes = step.deletedCount >= step.live!.stat.numChildren
  if (step.deletes && step.parent !== undefined) step.parent.deletedCount++
  step.isKept = !step.deletes && step.past === undefined
  if (!step.deletes && hasOtherKind(step))
    step.conflict = 'its type cannot be put back while it holds ephemeral or new nodes'
}

function compare(step: Step): void {
  const { path, past, live, parent } = step
  if (past === undefined || step.problem !== undefined) return
  step.deletes &&= hasOtherKind(step) || parent?.deletes === true
  step.creates = live === undefined || step.deletes
  if (!step.creates && !hasValue(past, live!)) step.changes.push('value')
  decideVersion(step, past)
  if (live === undefined || step.deletes) {
    if (parent === undefined) return
    if (parent.past === undefined && (parent.live === undefined || parent.deletes)) {
      const message = `${path} has no parent at that time, because the servers' clocks differ. Pass a slightly earlier time.`
      throw new UndoError('UNDO_NOT_COVERED', message)
    }
    parent.createdCount++
    parent.hasSequentialChild ||= /\d{10}$/.test(path)
    return
  }
  if (past.czxid === live.stat.czxid && past.aversion === live.stat.aversion) return
  // Hidden hashes may differ, so no value is written under them.
  const isSame = isMasked(live.acl)
    ? hasValue(past, live) && isDeepStrictEqual(maskDigests(past.acl), live.acl)
    : isDeepStrictEqual(past.acl, live.acl)
  if (!isSame) step.changes.push('acl')
}

/** A version never falls. A parent whose value is lost stays unwritten, so that a later undo can fill it. */
function decideVersion(step: Step, past: PastNode): void {
  const { live, creates, changes } = step
  const wanted = versionAfter(past, past.highest)
  const reached = live ? (live.stat.version + Number(!hasValue(past, live))) | 0 : 0
  if (creates) step.version = isAbove(wanted, reached) ? wanted : reached
  else if (isAbove(wanted, reached) && !past.isLost && past.czxid !== live!.stat.czxid) {
    changes.push('version')
    step.version = wanted
  }
}

/** Leaves the node the version that ordinary writes give it. */
export function dropVersion(step: Step): void {
  step.version = 0
  step.changes = step.changes.filter((it) => it !== 'version')
}

/** Whether the step sends a setData to an existing node. */
export function overwrites({ changes }: Step): boolean {
  return changes.includes('value') || changes.includes('version')
}

/** Decides the counter and the interim ACL, which depend on the node's children. */
function complete(step: Step, { root, rights, additive, requestBytesMax }: Comparison): void {
  const { path, past, live, creates, changes, createdCount } = step
  const kept = creates ? undefined : live
  if (past !== undefined) {
    const counter = kept === undefined ? 0 : sequenceOf(kept.stat)
    const childCount = createdCount + (kept ? kept.stat.numChildren - step.deletedCount : 0)
    // The servers would delete an empty container that has had a child.
    const isEmptyContainer = past.kind?.type === 'container' && childCount === 0
    const sequence = Math.max(past.sequence, live === undefined ? 0 : sequenceOf(live.stat))
    const isLow = sequence > counter + (step.hasSequentialChild ? 0 : createdCount)
    const needsMarker = additive !== undefined && step.hasSequentialChild
    if ((isLow || needsMarker) && !isEmptyContainer) step.sequence = sequence
    if (step.sequence > 0 && !creates) changes.push('sequence')
    if ((creates || changes.includes('acl')) && isMasked([...past.acl, ...(kept?.acl ?? [])]))
      throw denied(`the password hashes in the ACL of ${path}, which need the ADMIN permission`)
  }
  const acl = creates ? past!.acl : live?.acl
  if (acl === undefined || (live !== undefined && additive?.ownAcls.has(path) === false)) return
  if (creates && step.deletedCount > 0 && !rights.has(live!.acl, Perms.delete))
    step.replacedAcl = rights.granting(live!.acl, Perms.delete)
  let needed = createdCount > 0 ? Perms.create : 0
  if (step.sequence > 0) needed |= Perms.create | Perms.delete | Perms.admin
  if (step.deletedCount > 0 && !creates) needed |= Perms.delete
  if (overwrites(step)) needed |= Perms.write | Perms.read
  // A long value may need a write of its own.
  if (step.version !== 0 && (past!.value?.length ?? 0) > requestBytesMax / 2) needed |= Perms.write
  // An unwritten parent has no value to protect, so it gets its ACL before its children return.
  const isEarly = changes.includes('acl') && isPlaceholder(past, live!)
  const isNarrowed = changes.includes('value') && changes.includes('acl')
  if (!creates && !isNarrowed && !rights.has(acl, Perms.admin)) return
  const narrowed = isEarly
    ? past!.acl
    : isNarrowed
      ? forCommonReaders({ present: acl, past: past!.acl })
      : acl
  const interim = rights.granting(narrowed, needed)
  if (interim !== narrowed && past !== undefined && !rights.has(past.acl, Perms.read))
    throw denied(`${path} under its earlier ACL`)
  // A repeated undo would not look at an ancestor that exists, and so would leave its interim ACL.
  if (interim !== acl && path.length < root.length)
    throw new UndoError(
      'UNDO_DENIED',
      `The ACL of the missing parent ${path} does not let you put back its child. Undo that path instead.`,
    )
  if (interim !== acl) step.interimAcl = interim
}
