/**
 * Finds the state to aim for when one run of deletes is undone.
 *
 * 1. A newer node keeps its value and ACL, unless it is an unwritten parent or has an undo's interim ACL.
 * 2. A node has returned if its path has had its value again. What clients have done to it since then stays.
 * 3. Later changes are read after the live nodes, so a node that is missing because of a later delete is known as such.
 */
import { ChangeFlag, ChangeType } from '@quorate/protocol'
import { counted } from '../reporting.ts'
import { isInRun, type Run } from './delete-runs.ts'
import type { Change, Point } from './history-pages.ts'
import type { HistorySource } from './history-source.ts'
import { isSameAcl, type UserRights } from './interim-acl.ts'
import { fillValues, isMissing, stateBefore, versionBefore } from './missing-values.ts'
import {
  ancestorsOf,
  checkCount,
  isUnwritten,
  type PastNodes,
  readLive,
  sequenceOf,
} from './node-states.ts'
import { denied } from './undo-error.ts'
import { hasValue, isPlaceholder, type States } from './undo-plan.ts'

/** @throws UndoError */
export async function compareWithRun(
  history: HistorySource,
  run: Run,
  point: Point,
  rights: UserRights,
  warnings: string[],
): Promise<States> {
  const { live, changesByPath } = await readRun(history, run, point)
  const past: PastNodes = new Map()
  const gone: PastNodes = new Map()
  const conflictByPath = new Map<string, string>()
  const ownAcls = new Set<string>()
  for (const [path, changes] of changesByPath) {
    let deletion = changes[0]!
    let hasReturned = false
    let isDeletedAgain = false
    let sequence = sequenceOf(deletion.stat)
    for (const change of changes.slice(1)) {
      hasReturned ||= isMissing(change) || hasValue(deletion, change)
      if (change.type !== ChangeType.deleted) continue
      sequence = Math.max(sequence, sequenceOf(change.stat))
      // The servers delete a parent that could not get its type back.
      if (change.session === 0n && change.nodeType.type !== deletion.nodeType.type)
        hasReturned = isDeletedAgain
      else if (!isInRun(run, change)) isDeletedAgain = hasReturned
      else {
        if (!isUnwritten(change.stat) && hasReturned) deletion = change
        else if (!isUnwritten(change.stat))
          conflictByPath.set(
            path,
            'two deleted nodes had this name, and only the older one can come back',
          )
        hasReturned = isDeletedAgain = false
      }
    }
    const node = stateBefore(deletion, deletion, sequence)
    const now = live.get(path)
    const isWanted = !isDeletedAgain && (deletion.session === 0n || isInRun(run, deletion))
    if (now === undefined) {
      ;(isWanted ? past : gone).set(path, node)
      ownAcls.add(path)
      continue
    }
    const isOwn = isSameAcl(node.acl, now.acl) || rights.isInterim(now.acl, node.acl)
    const isEmpty =
      isPlaceholder(node, now) &&
      (isOwn || now.stat.aversion === 0) &&
      (isWanted || deletion.stat.dataLength === 0)
    const isBack = hasReturned || (hasValue(node, now) && (isOwn || now.stat.aversion > 0))
    if (isOwn || isEmpty) ownAcls.add(path)
    if (!isEmpty && !isBack && isWanted) conflictByPath.set(path, 'a newer node has its name')
    const kept = {
      ...node,
      value: now.value,
      isLost: false,
      ...(!isOwn && { ...now.stat, acl: now.acl }),
    }
    past.set(path, isEmpty ? node : kept)
  }
  for (const path of ancestorsOf(past.keys(), history.scope)) {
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

/** For the run's nodes and their deleted ancestors: the deletion, and then the changes that can show a return. */
async function readRun(
  history: HistorySource,
  run: Run,
  point: Point,
): Promise<
  Pick<States, 'live'> & { readonly changesByPath: ReadonlyMap<string, readonly Change[]> }
> {
  const {
    zk,
    scope,
    ephemerals,
    options: { limit, backup },
  } = history
  checkCount({ size: run.nodeCount }, limit, run.valueBytes)
  const paths = new Set<string>()
  const isDenied = await history.after(point, (change) => {
    if (!isInRun(run, change)) return
    if (change.stat.ephemeralOwner === 0n) paths.add(change.path)
    else ephemerals.push(change)
  })
  if (isDenied) throw denied(`all changes in ${scope.top}`)
  const ancestors = ancestorsOf([...paths, ...ephemerals.map(({ path }) => path)], scope)
  const live = await readLive(zk, [...paths, ...ancestors], undefined, limit)
  const found: Change[] = []
  let bytes = 0
  await history.after(point, (change) => {
    const { path, type, stat, value } = change
    if (stat.ephemeralOwner !== 0n || !(paths.has(path) || ancestors.has(path))) return
    // An undo writes a value as version 0, or as version 1 of an unwritten parent.
    if (type !== ChangeType.deleted && (type !== ChangeType.changed || versionBefore(change) > 1))
      return
    checkCount({ size: found.push(change) / 4 }, limit, (bytes += value?.length ?? 0))
  })
  const changesByPath = Map.groupBy(
    found.toReversed().toSorted((a, b) => a.zxid - b.zxid),
    ({ path }) => path,
  )
  for (const [path, changes] of changesByPath) {
    const at = changes.findIndex((it) =>
      paths.has(path) ? isInRun(run, it) : it.type === ChangeType.deleted,
    )
    if (at < 0) changesByPath.delete(path)
    else
      changesByPath.set(
        path,
        changes.slice(at).filter((it, index) => index === 0 || it.flags !== ChangeFlag.unreadable),
      )
  }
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
  return { live, changesByPath }
}
