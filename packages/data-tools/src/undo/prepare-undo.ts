/** Reads both states and plans an undo. Nothing is written before `apply`. */
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'
import { counted, formatTime, reasonOf } from '../reporting.ts'
import { HistorySource, type Scope } from './history-source.ts'
import { UserRights } from './interim-acl.ts'
import { type Client, nodeExists, parentOf, readLive, unless } from './node-states.ts'
import type { CounterLimits } from './sequence-counters.ts'
import { UndoError } from './undo-error.ts'
import { type Comparison, planUndo, type Step } from './undo-plan.ts'
import { reportOf, type UndoReport } from './undo-report.ts'
import type { UndoRequest } from './undo-request.ts'
import { UndoWriter } from './undo-writer.ts'

export interface PreparedUndo {
  readonly hasWork: boolean
  /** The time to go back to in order to undo this undo. */
  readonly reverseMs: number
  readonly hasHistory: boolean
  /** The plan, or the outcome once it is applied. */
  report(): UndoReport
  /** Call it once. @throws UndoError if the servers stay unreachable */
  apply(progressed?: (doneCount: number) => void): Promise<void>
}

type Options = UndoRequest & CounterLimits

/** A request without its path and value. */
const setDataBytes = 20

/** @throws UndoError, ZooKeeperError */
export async function prepareUndo(zk: Client, request: UndoRequest): Promise<PreparedUndo> {
  const options = {
    chroot: '',
    requestBytesMax: 1_048_575,
    sequenceStepsMax: 1_000_000,
    ...request,
  }
  const { root, toTimeMs = 0, backup } = options
  const scope = await scopeOf(zk, options)
  const history = new HistorySource(zk, scope)
  const startMs = (await history.period())?.untilMs ?? Date.now()
  if (toTimeMs > Math.max(startMs, Date.now()))
    throw new UndoError(
      'UNDO_NOT_COVERED',
      `${formatTime(toTimeMs)} is in the future: it is now ${formatTime(startMs)}. Check the time zone.`,
    )
  const states = await (backup?.(scope) ?? compareWithHistory(zk, history, scope, toTimeMs))
  // Missing ancestors come back only for the sake of the subtree.
  if (scope.top !== root && states.past.get(root) === undefined) states.past.clear()
  const rights = new UserRights((await unless(zk.whoAmI(), 'Unimplemented')) ?? [])
  const period = await history.period()
  const endMs = period?.untilMs ?? Date.now()
  const isConcurrent = (atMs: number): boolean => startMs < atMs && atMs <= endMs
  const changedPaths = await new HistorySource(zk, scope).changedSince(startMs)
  const steps = planUndo({ ...states, root, rights, isConcurrent, changedPaths })
  const warnings: string[] = []
  checkWrites(steps, options, warnings)
  const findings = { deletion: undefined, otherDeletions: [], ephemerals: [], lost: [], warnings }
  return {
    hasWork: steps.some((it) => it.creates || it.deletes || it.changes.length > 0),
    reverseMs: endMs,
    hasHistory: period !== undefined,
    report: () => reportOf(steps, findings),
    apply: (progressed = () => {}) => write(zk, steps, options, progressed),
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

async function compareWithHistory(
  zk: Client,
  history: HistorySource,
  scope: Scope,
  timeMs: number,
): Promise<Pick<Comparison, 'past' | 'live'>> {
  const past = await history.read(timeMs)
  const paths = [...past.keys()]
  return { past, live: await readLive(zk, [...paths, ...paths.map(parentOf).filter(scope.has)]) }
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
  const { length } = steps.filter(({ creates, past }) => creates && past!.kind === undefined)
  if (length > 0)
    warnings.push(
      `The history does not have the type of ${counted(length, 'node')}, so containers and TTL nodes among them become persistent. Backups have the types.`,
    )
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
    const message = `The undo stopped after ${counted(done, 'node')}: ${reasonOf(cause)}. Repeat the command, with --jute-maxbuffer if the servers have a lower limit than ${options.requestBytesMax}.`
    throw new UndoError('UNDO_INCOMPLETE', message, { cause })
  }
}
