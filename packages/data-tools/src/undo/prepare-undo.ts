/** Reads both states and plans an undo. Nothing is written before `apply`. */
import { setTimeout as delay } from 'node:timers/promises'
import { Perms, ZooKeeperError } from '@quorate/client'
import { hex } from '@quorate/client/node/json-fields'
import { unless } from '@quorate/client/zookeeper-error'
import { hiddenSession } from '@quorate/protocol/client/subtree-records'
import { shellWord } from '@quorate/log/tools/printable-text'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { counted, formatTime, reasonOf } from '../reporting.ts'
import {
  contests,
  halfDeleted,
  isContested,
  isSweep,
  listingMsMax,
  rivalsOf,
  straddles,
} from './delete-runs.ts'
import { compareWithRun } from './deleted-source.ts'
import type { Point } from './history-pages.ts'
import { HistorySource } from './history-source.ts'
import { clientsOf, deletionOf, type Survey, surveyHistory } from './history-survey.ts'
import { isSameAcl, UserRights } from './interim-acl.ts'
import {
  ancestorsOf,
  type Client,
  inParallel,
  nodeExists,
  readLive,
  type Scope,
} from './node-states.ts'
import { apacheLeader, versionRisk, withApacheLeader } from './node-versions.ts'
import type { CounterLimits } from './sequence-counters.ts'
import { ambiguous, forgottenAdvice, UndoError } from './undo-error.ts'
import {
  dropVersion,
  hasOtherKind,
  isPlaceholder,
  planUndo,
  type States,
  type Step,
} from './undo-plan.ts'
import { type Findings, reportOf, type UndoReport } from './undo-report.ts'
import type { UndoRequest } from './undo-request.ts'
import { UndoWriter } from './undo-writer.ts'

export interface PreparedUndo {
  readonly hasWork: boolean
  /** The time to go back to in order to undo this undo. */
  readonly reverseMs: number
  readonly hasHistory: boolean
  /** Set if the request selects no run, and another is as likely to be the mistake. `apply` throws it. */
  readonly ambiguity: UndoError | undefined
  /** The plan, or the outcome once it is applied. */
  report(): UndoReport
  /** Call it once. @throws UndoError if the servers stay unreachable */
  apply(progressed?: (doneCount: number) => void): Promise<void>
}

type Options = UndoRequest & CounterLimits
type Losses = Pick<Findings, 'lost' | 'forgotten'>

/** A request without its path and value. */
const setDataBytes = 20
const otherCountMax = 4

/** @throws UndoError, ZooKeeperError */
export async function prepareUndo(zk: Client, request: UndoRequest): Promise<PreparedUndo> {
  const options = {
    chroot: '',
    requestBytesMax: 1_048_575,
    sequenceStepsMax: 1_000_000,
    ...request,
  }
  const { root, toTimeMs = 0, backup, deleted, requestBytesMax } = options
  const scope = await scopeOf(zk, options)
  const history = new HistorySource(zk, scope, options)
  const startMs = (await history.period())?.untilMs ?? Date.now()
  const survey =
    !deleted && (options.toTimeMs ?? options.toZxid) === undefined
      ? undefined
      : await surveyHistory(history, options).catch((error: unknown) => {
          if (deleted || backup === undefined || !(error instanceof UndoError)) throw error
          return undefined
        })
  const warnings = [...(survey?.warnings ?? [])]
  // A survey of a time warns only of a clock that was set back.
  if (!deleted && warnings.length === 0 && toTimeMs > Math.max(startMs, Date.now()))
    throw new UndoError(
      'UNDO_NOT_COVERED',
      `${formatTime(toTimeMs)} is in the future: it is now ${formatTime(startMs)}. Check the time zone.`,
    )
  const rights = new UserRights((await unless(zk.whoAmI(), 'Unimplemented')) ?? [])
  const states: States = deleted
    ? await compareWithRun(history, survey!.run!, survey!.point, rights, warnings)
    : await (backup?.(scope, options) ?? compareWithHistory(history, survey!.point))
  // Missing ancestors come back only for the sake of the subtree.
  if (scope.top !== root && states.past.get(root) === undefined) states.past.clear()
  const losses = setLostAside(states, scope, options)
  const period = await history.period()
  const endMs = period?.untilMs ?? Date.now()
  const isConcurrent = (atMs: number): boolean => startMs < atMs && atMs <= endMs
  const changedPaths = deleted
    ? new Set<string>()
    : await new HistorySource(zk, scope).changedSince(startMs)
  const steps = planUndo({ ...states, root, rights, requestBytesMax, isConcurrent, changedPaths })
  checkWrites(steps, options, warnings)
  warnings.push(...(await checkVersions(zk, steps, rights, options)))
  const conflicts = survey ? await outerConflicts(history, survey) : []
  const findings = {
    ...(await describe(history, survey, warnings)),
    ...losses,
    warnings,
    conflicts,
  }
  const guess = (options.toTimeMs ?? options.toZxid) === undefined ? survey?.run : undefined
  const ambiguity = guess && isContested(guess, survey!.runs) ? ambiguous() : undefined
  return {
    ambiguity,
    hasWork: steps.some((it) => it.creates || it.deletes || it.changes.length > 0),
    reverseMs: endMs,
    hasHistory: period !== undefined,
    report: () => reportOf(steps, findings),
    apply: (progressed = () => {}) =>
      ambiguity ? Promise.reject(ambiguity) : write(zk, steps, options, progressed),
  }
}

async function scopeOf(zk: Client, options: Options): Promise<Scope> {
  const { root } = options
  const ancestors = [root]
  while (ancestors[0] !== '/' && !(await nodeExists(zk, parentOf(ancestors[0]!))))
    ancestors.unshift(parentOf(ancestors[0]!))
  const prefix = root === '/' ? root : `${root}/`
  const has = (path: string): boolean =>
    (path.startsWith(prefix) || ancestors.includes(path)) &&
    !/^\/zookeeper(\/|$)/.test(options.chroot + path)
  return { top: ancestors[0]!, has }
}

async function compareWithHistory(history: HistorySource, point: Point): Promise<States> {
  const { zk, scope, options } = history
  const past = await history.read(point)
  const parents = [...past.keys()].map(parentOf).filter(scope.has)
  return { past, live: await readLive(zk, [...past.keys(), ...parents], undefined, options.limit) }
}

/** A lost parent of other nodes comes back unwritten, with its ACL, so that a later undo from a backup can fill it. */
function setLostAside({ past, live }: States, scope: Scope, { partial }: Options): Losses {
  const lost: string[] = []
  for (const [path, node] of past) if (node?.isLost) lost.push(path)
  lost.sort()
  const losses = { lost, forgotten: lost.filter((path) => past.get(path)!.isForgotten) }
  if (lost.length === 0) return losses
  if (!partial) throw lossError(losses)
  const parents = ancestorsOf(
    [...past.keys()].filter((path) => past.get(path)?.isLost === false),
    scope,
  )
  for (const path of lost) {
    const node = past.get(path)!
    const now = live.get(path)
    if (now ? isPlaceholder(node, now) : parents.has(path))
      past.set(path, { ...node, value: now?.value ?? null })
    else past.delete(path)
  }
  return losses
}

function lossError({ lost, forgotten }: Losses): UndoError {
  const forgottenPaths = new Set(forgotten)
  const expired = lost.filter((path) => !forgottenPaths.has(path))
  const remedies = [
    forgotten.length > 0 && forgottenAdvice(forgotten),
    expired.length > 0 &&
      `No server that was asked has the value of ${counted(expired.length, 'node')}, such as ${expired[0]}. To use a backup, pass --from.`,
    'To put back the rest, pass --partial.',
  ]
  const problem = `The history lacks ${counted(lost.length, 'value')}. Nothing was changed.`
  return new UndoError('UNDO_NOT_COVERED', problem, { remedy: remedies.filter(Boolean).join(' ') })
}

/** What stays damaged before the history or above the subtree. */
async function outerConflicts(
  { zk, scope: { top } }: HistorySource,
  { point, isCutOff }: Survey,
): Promise<Findings['conflicts']> {
  const cutOff = `its delete seems to begin before the history. To use backups, run "quorate undo ${shellWord(top)} --to-time TIME --from BACKUP_DIR"`
  if (isCutOff) return [{ path: top, reason: cutOff }]
  const path = parentOf(top)
  const now = await unless(zk.getAcl(path), 'NoAuth', 'NoNode')
  if (top === '/' || now?.stat.aversion !== 0 || now.stat.ctime <= point.timeMs) return []
  const above = new HistorySource(zk, { top: path, has: (it) => it === path })
  await above.scanAvailable(point.timeMs)
  const { acl } = above.traceByPath.get(path)?.firstDeletion ?? now
  const reason = 'this parent was deleted too, and now has another ACL. Undo its path as well'
  return isSameAcl(acl, now.acl) ? [] : [{ path, reason }]
}

async function describe(
  { zk, options, ephemerals: taken }: HistorySource,
  survey: Survey | undefined,
  warnings: string[],
): Promise<Omit<Findings, keyof Losses | 'warnings' | 'conflicts'>> {
  const ownerByPath = new Map(taken.map(({ path, stat }) => [path, hex(stat.ephemeralOwner)]))
  await inParallel([...ownerByPath.keys()], async (path) => {
    if (await nodeExists(zk, path)) ownerByPath.delete(path)
  })
  const ephemerals = Array.from(ownerByPath, ([path, owner]) => ({ path, owner }))
  const none = { deletion: undefined, otherDeletions: [], ephemerals }
  if (survey === undefined || (options.isFromFile && !options.deleted)) return none
  const { runs, run = runs.find(straddles) } = survey
  if (run === undefined) return none
  const hidden = run.bursts.filter(({ first }) => first.session === hiddenSession)
  // Neither other writes nor pauses between unknown sessions fit a single recursive delete.
  const isDoubtful = run.hasOtherWrites || hidden.some((it) => it.pauseMs > listingMsMax)
  if (!options.deleted && (isDoubtful || survey.run === undefined)) {
    warnings.push(`${halfDeleted(run) ?? run.top} lost nodes before that point, and more after it.`)
    return none
  }
  const rivals = options.deleted ? rivalsOf(run, runs) : []
  if (rivals[0] !== undefined)
    warnings.push(
      `The undo leaves out ${counted(rivals.length, 'other delete')} that may belong to the mistake. The largest removed ${counted(rivals[0].nodeCount, 'node')} at or below ${rivals[0].top}.`,
    )
  if (options.deleted && hidden.length > 0)
    warnings.push(
      'Without the ADMIN permission, sessions are hidden, so the run may include what other clients deleted at about the same time.',
    )
  const others = runs.filter((it) => it !== run && it.nodeCount > 0)
  const likely = [...rivals.filter((it) => contests(it, run)), ...rivals, ...others.filter(isSweep)]
  const shown = [...new Set([...others.slice(0, 1), ...likely, ...others])].slice(0, otherCountMax)
  const deletion = { ...deletionOf(run, survey), clients: await clientsOf(zk, run) }
  return { deletion, otherDeletions: shown.map((it) => deletionOf(it, survey)), ephemerals }
}

function checkWrites(steps: readonly Step[], options: Options, warnings: string[]): void {
  const { chroot, requestBytesMax } = options
  for (const step of steps) {
    if (!step.creates && !step.changes.includes('value')) continue
    const bytes =
      setDataBytes + Buffer.byteLength(chroot + step.path) + (step.past!.value?.length ?? 0)
    if (bytes > requestBytesMax)
      throw new UndoError(
        'UNDO_TOO_LARGE',
        `${step.path} needs a request of ${bytes} bytes, and the limit is ${requestBytesMax}. If the server allows more, pass --jute-maxbuffer.`,
      )
  }
  const retyped = steps.filter((it) => hasOtherKind(it) && !(it.problem ?? it.conflict))
  if (options.deleted && retyped[0] !== undefined)
    warnings.push(
      `The type of ${counted(retyped.length, 're-created node')} cannot be put back: ${retyped[0].path} stays a ${retyped[0].live!.kind!.type} node. The servers delete an empty container, with its value and ACL. To get the type back, stop its clients, wait for that, and undo exactly this delete again.`,
    )
  const { length } = steps.filter(({ creates, past }) => creates && past!.kind === undefined)
  if (length > 0)
    warnings.push(
      `The history does not have the type of ${counted(length, 'node')}, so containers and TTL nodes among them become persistent. Backups have the types.`,
    )
}

/** Drops the versions that cannot be put back. @returns the warnings */
async function checkVersions(
  zk: Client,
  steps: readonly Step[],
  rights: UserRights,
  options: Options,
): Promise<string[]> {
  const raised = steps.filter(({ version }) => version !== 0)
  // A new node has the leader of its nearest ancestor that stays.
  const anchorOf = ({ path, creates, parent }: Step): string =>
    creates && parent ? anchorOf(parent) : path
  const unversioned = new Set(
    await withApacheLeader(zk, [...new Set(raised.map(anchorOf))], options),
  )
  const stepsByReason = Map.groupBy(raised, (step) => {
    if (unversioned.has(anchorOf(step))) return apacheLeader
    if (step.creates) return undefined
    if (!rights.has(step.live!.acl, Perms.admin)) return 'that needs the ADMIN permission'
    return step.live!.stat.dataLength > options.requestBytesMax * 0.9
      ? 'the present value is too long'
      : undefined
  })
  stepsByReason.delete(undefined)
  return Array.from(stepsByReason, ([reason, dropped]) => {
    for (const step of dropped) dropVersion(step)
    return `The version of ${counted(dropped.length, 'node')}, such as ${dropped[0]!.path}, cannot be put back, because ${reason}. ${versionRisk}`
  })
}

async function write(
  zk: Client,
  steps: readonly Step[],
  options: Options,
  progressed: (doneCount: number) => void,
): Promise<void> {
  let done = 0
  try {
    // Every write must be dated after the time of the reverse command.
    await delay(2)
    await new UndoWriter(zk, options, (count) => progressed((done += count))).run(steps)
  } catch (cause) {
    if (!(cause instanceof ZooKeeperError)) throw cause
    const message = `The undo stopped after ${counted(done, 'node')}: ${reasonOf(cause)}.`
    const remedy = `Repeat the command, with --jute-maxbuffer if the servers have a lower limit than ${options.requestBytesMax}.`
    throw new UndoError('UNDO_INCOMPLETE', message, { cause, remedy })
  }
}
