/**
 * Finds the state to aim for when one run of deletes is undone.
 *
 * 1. A newer node keeps its value and ACL, unless it is an unwritten parent or has an undo's interim ACL.
 * 2. A node has returned if its path has had its value again. What clients have done to it since then stays.
 * 3. A re-created queue issues the old names again, until an undo writes its sequence marker. Those items are newer, whatever their values.
 * 4. Later changes are read after the live nodes, so a node that is missing because of a later delete is known as such.
 */
import { ChangeFlag, ChangeType } from '@quorate/protocol/client/change-records'
import type { Stat } from '@quorate/protocol/client/stat'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { counted } from '../reporting.ts'
import { isInRun, type Run } from './delete-runs.ts'
import type { Change } from './change.ts'
import { oldestFirst, type Point } from './history-pages.ts'
import type { HistorySource } from './history-source.ts'
import { isSameAcl, type UserRights } from './interim-acl.ts'
import { fillValues, isMissing, stateBefore, versionBefore } from './missing-values.ts'
import {
  ancestorsOf,
  checkCount,
  higherOf,
  isAbove,
  isMarker,
  isUnwritten,
  itemOf,
  type PastNode,
  type PastNodes,
  readLive,
  sequenceOf,
} from './node-states.ts'
import { denied } from './undo-error.ts'
import { hasValue, isPlaceholder, type States } from './undo-plan.ts'

interface Aftermath extends Pick<States, 'live'> {
  /** For the run's nodes and their deleted ancestors: the deletion, and then the changes that can show a return. */
  readonly changesByPath: ReadonlyMap<string, readonly Change[]>
  /** The deletions that have reset each parent's counter, and the markers that have raised it, oldest first. */
  readonly countersByQueue: ReadonlyMap<string, readonly Change[]>
}

interface TracedRun {
  readonly run: Run
  readonly point: Point
  /** The paths of the run's nodes, without the ephemeral ones. */
  readonly paths: ReadonlySet<string>
  readonly ancestors: ReadonlySet<string>
  /** The `versionKey` of each version that an earlier undo may have given to a node. */
  readonly restoredVersions: ReadonlySet<string>
}

const versionKey = (path: string, version: number): string => `${version} ${path}`
const isDeletion = ({ type }: Change): boolean => type === ChangeType.deleted
const queueOf = ({ path }: Change): string => (isMarker(path) ? parentOf(path) : path)

/** @throws UndoError */
export async function compareWithRun(
  history: HistorySource,
  run: Run,
  point: Point,
  rights: UserRights,
  warnings: string[],
): Promise<States> {
  const { live, changesByPath, countersByQueue } = await readRun(history, run, point)
  const past: PastNodes = new Map()
  const gone: PastNodes = new Map()
  const conflictByPath = new Map<string, string>()
  const ownAcls = new Set<string>()
  const takenItems = new Set<string>()
  for (const [path, changes] of changesByPath) {
    const item = itemOf(path) ?? ''
    const isReissued = reissueTest(item, countersByQueue)
    const { deletion, hasReturned, isDeletedAgain, hasNamesake } = fateOf(changes, run, isReissued)
    if (hasNamesake)
      conflictByPath.set(
        path,
        'two deleted nodes had this name, and only the older one can come back',
      )
    const node = stateBefore(deletion, deletion, usedBy(changes))
    const now = live.get(path)
    const isWanted = !isDeletedAgain && (deletion.session === 0n || isInRun(run, deletion))
    if (now === undefined) {
      ;(isWanted ? past : gone).set(path, node)
      continue
    }
    const isNewItem = isReissued(now.stat) && now.kind?.type !== 'container'
    if (isNewItem && item === path) takenItems.add(path)
    const isOwn = isSameAcl(node.acl, now.acl) || rights.isInterim(now.acl, node.acl)
    const isEmpty =
      !isNewItem &&
      isPlaceholder(node, now) &&
      (isOwn || now.stat.aversion === 0) &&
      (isWanted || deletion.stat.dataLength === 0)
    const isBack =
      hasReturned || (!isNewItem && hasValue(node, now) && (isOwn || now.stat.aversion > 0))
    if (isOwn || isEmpty) ownAcls.add(path)
    if (!isEmpty && !isBack && isWanted) conflictByPath.set(path, 'a newer node has its name')
    const kept = {
      ...node,
      value: now.value,
      isLost: false,
      // Only the restored value may get the earlier version.
      ...((isNewItem || !isOwn || !hasValue(node, now)) && { version: 0, highest: undefined }),
      ...(!isOwn && { ...now.stat, acl: now.acl }),
    }
    past.set(path, isEmpty ? node : kept)
  }
  // The children of an old item must not appear in a new one.
  for (const path of takenItems.size > 0 ? past.keys() : [])
    if ([...ancestorsOf([path], history.scope)].some((it) => takenItems.has(it))) past.delete(path)
  for (const path of gone.size > 0 ? ancestorsOf(past.keys(), history.scope) : []) {
    if (gone.has(path)) past.set(path, gone.get(path))
    gone.delete(path)
  }
  const [example] = gone.keys()
  if (example !== undefined)
    warnings.push(
      `The undo leaves out ${counted(gone.size, 'node')}, such as ${example}, that came back and got deleted again.`,
    )
  return { past, live, additive: { conflictByPath, ownAcls } }
}

/** The counter and the version that the nodes at one path have reached. */
function usedBy(changes: readonly Change[]): Pick<PastNode, 'sequence' | 'highest'> {
  let sequence = 0
  let highest: Stat | undefined
  for (let at = changes.length - 1; at >= 0; at--) {
    const change = changes[at]!
    sequence = Math.max(sequence, sequenceOf(change.stat))
    if (isDeletion(change)) highest = higherOf(highest, change.stat)
  }
  return { sequence, highest }
}

/** Whether a node at or below the item's path stems from a re-created queue that no undo had marked yet. */
function reissueTest(
  item: string,
  countersByQueue: Aftermath['countersByQueue'],
): (stat: Stat) => boolean {
  const counters = (item && countersByQueue.get(parentOf(item))) || []
  const isIssued = counters.some(({ stat }) => Number(item.slice(-10)) < sequenceOf(stat))
  return ({ czxid }) =>
    isIssued && counters.findLast(({ zxid }) => zxid <= czxid)?.path === parentOf(item)
}

/** Follows a path from its deletion. `hasNamesake` means that the run has also deleted a different node there. */
function fateOf(changes: readonly Change[], run: Run, isReissued: (stat: Stat) => boolean) {
  let deletion = changes[0]!
  let hasReturned = false
  let isDeletedAgain = false
  let hasNamesake = false
  for (const change of changes.slice(1)) {
    const isNewItem = isReissued(change.stat)
    hasReturned ||= !isNewItem && (isMissing(change) || hasValue(deletion, change))
    if (change.type !== ChangeType.deleted) continue
    // The servers delete a parent that could not get its type back.
    if (change.session === 0n && change.nodeType.type !== deletion.nodeType.type)
      hasReturned = isDeletedAgain
    else if (!isInRun(run, change)) isDeletedAgain = hasReturned
    else {
      const hasContent = isNewItem || !isUnwritten(change.stat)
      if (hasContent && hasReturned) deletion = change
      else hasNamesake ||= hasContent
      hasReturned = isDeletedAgain = false
    }
  }
  return { deletion, hasReturned, isDeletedAgain, hasNamesake }
}

async function readRun(history: HistorySource, run: Run, point: Point): Promise<Aftermath> {
  const { zk, scope, ephemerals } = history
  const { limit, backup } = history.options
  checkCount({ size: run.nodeCount }, limit, run.valueBytes)
  const paths = new Set<string>()
  const restoredVersions = new Set<string>()
  const isDenied = await history.after(point, (change) => {
    if (!isInRun(run, change)) return
    if (change.stat.ephemeralOwner === 0n) paths.add(change.path)
    else ephemerals.push(change)
    if (change.stat.version !== 0)
      restoredVersions.add(versionKey(change.path, change.stat.version))
  })
  if (isDenied) throw denied(`all changes in ${scope.top}`)
  const ancestors = ancestorsOf([...paths, ...ephemerals.map(({ path }) => path)], scope)
  const live = await readLive(zk, [...paths, ...ancestors], undefined, limit)
  const traced = { run, point, paths, ancestors, restoredVersions }
  let later = await readLaterChanges(history, traced)
  // The history is read newest first, so a raised version is known only after the change that overwrote it has been passed.
  const knownCount = restoredVersions.size
  for (const key of raisedVersionsOf(later.changesByPath)) restoredVersions.add(key)
  if (restoredVersions.size > knownCount) later = await readLaterChanges(history, traced)
  const { changesByPath } = later
  const needed = [...changesByPath.values()].flat()
  await fillValues(history, needed)
  const missing = needed.filter(isMissing)
  const backedUp =
    missing.length === 0 ? undefined : await backup?.(scope, { toTimeMs: point.timeMs })
  for (const change of missing) {
    const node = backedUp?.past.get(change.path)
    if (
      node?.czxid === change.stat.czxid &&
      node.ctime === change.stat.ctime &&
      node.version === versionBefore(change)
    )
      Object.assign(change, { flags: 0, value: node.value })
  }
  return { live, ...later }
}

async function readLaterChanges(
  history: HistorySource,
  { run, point, paths, ancestors, restoredVersions }: TracedRun,
): Promise<Omit<Aftermath, 'live'>> {
  const { limit } = history.options
  const found: Change[] = []
  const counters: Change[] = []
  const overwriteByPath = new Map<string, Change>()
  // Only a transaction's first write of a node shows the earlier value and version. A later one may have raised the version.
  const laterWrites = new Set<Change>()
  let bytes = 0
  await history.after(point, (change) => {
    const { path, type, stat, value } = change
    if (type === ChangeType.deleted && ancestors.has(queueOf(change))) counters.push(change)
    if (stat.ephemeralOwner !== 0n || !(paths.has(path) || ancestors.has(path))) return
    const next = overwriteByPath.get(path)
    if (type === ChangeType.changed && next?.zxid === change.zxid) laterWrites.add(next)
    // An undo writes a value with one of `restoredVersions`. Under an Apache ZooKeeper leader, it is version 0, or version 1 of an unwritten parent.
    const before = versionBefore(change)
    const mayEndReturn =
      type === ChangeType.changed &&
      stat.mzxid !== stat.czxid &&
      (!isAbove(before, 1) || restoredVersions.has(versionKey(path, before)))
    if (type !== ChangeType.deleted && !mayEndReturn) return
    if (mayEndReturn) overwriteByPath.set(path, change)
    checkCount({ size: found.push(change) / 4 }, limit, (bytes += value?.length ?? 0))
  })
  const relevant = found.filter((change) => !laterWrites.has(change))
  const changesByPath = Map.groupBy(oldestFirst(relevant), ({ path }) => path)
  for (const [path, changes] of changesByPath) {
    let at = changes.findIndex((it) => isInRun(run, it))
    if (at < 0 && !paths.has(path)) at = changes.findIndex(isDeletion)
    if (at < 0) changesByPath.delete(path)
    else if (changes.length > 1) {
      const later = changes.slice(at + 1).filter(({ flags }) => flags !== ChangeFlag.unreadable)
      changesByPath.set(path, [changes[at]!, ...later])
    }
  }
  return { changesByPath, countersByQueue: Map.groupBy(oldestFirst(counters), queueOf) }
}

/** An undo passes the version of a later node at the path, if that version is not lower than the restored node's. */
function* raisedVersionsOf(changesByPath: Aftermath['changesByPath']): Generator<string> {
  for (const changes of changesByPath.values())
    for (const { type, path, stat } of changes.slice(1)) {
      const isPassed =
        type === ChangeType.deleted && !isAbove(changes[0]!.stat.version, stat.version)
      if (isPassed && stat.version !== 0) yield versionKey(path, (stat.version + 1) | 0)
    }
}
