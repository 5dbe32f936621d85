/**
 * Checks the failure detectors. A member counts as lost when it is reported as suspected or gone.
 *
 * 1. A member is suspected only if the last heartbeat that the detector could have seen is several intervals old.
 * 2. A member is reported as gone only if its node was deleted since it was last reported as alive.
 * 3. Every detector that stays running and connected reports a killed member as lost within a bounded time.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { firstState, type Span } from '@quorate/simulator/history/node-states'
import { beatMs, paths } from '../events.ts'
import { ConnectedPeriods } from './connected-periods.ts'
import type { Findings, WorkerEntry, CheckInput } from './check-input.ts'

/** Far below the detector's threshold, because after a pause several heartbeats arrive together and late. */
const silentBeats = 2
/** A multiple of the session timeout. A session can outlive its timeout a little, and a new leader restarts the timeout. */
const noticedMost = 3

export function judgeDetection(input: CheckInput): Findings {
  const problems: string[] = []
  /** The last transaction that its process had seen then, by detector and member. */
  const aliveAt = new Map<string, Zxid>()
  let suspicions = 0
  let losses = 0
  for (const { by, atUs, event } of input.workerEntries) {
    if (event.type !== 'memberSeen') continue
    const key = `${by} ${event.member}`
    if (event.status === 'alive') aliveAt.set(key, event.zxid)
    else if (event.status === 'suspected') {
      suspicions++
      const silentMs = silence(input, { path: beatPath(event.member), atUs, zxid: event.zxid })
      if (silentMs < silentBeats * beatMs)
        problems.push(
          `${by} suspects ${event.member}, which gave a sign of life ${Math.round(silentMs)} ms before`,
        )
    } else {
      losses++
      const span = { from: aliveAt.get(key) ?? 0, to: event.zxid }
      if (!wasGone(input, beatPath(event.member), span))
        problems.push(`${by} calls ${event.member} gone, which was there`)
    }
  }
  const noticed = judgeNotice(input)
  return {
    problems: [...problems, ...noticed.problems].slice(0, 10),
    figures: [['suspicions', suspicions], ['members gone', losses], ...noticed.figures],
  }
}

function beatPath(member: string): string {
  return `${paths.beats}/${member}`
}

/** The milliseconds since the node was last written, as seen by a client that has reached the given transaction. */
function silence(
  { committed, wallClockAheadMs }: CheckInput,
  { path, atUs, zxid }: { readonly path: string; readonly atUs: number; readonly zxid: number },
): number {
  const node = committed.nodeAt(path, zxid)
  return node === undefined ? Infinity : atUs / 1_000 + wallClockAheadMs - node.mtime
}

/** Compares zxids, because a detector can learn of a deletion in less than the millisecond to which the clocks agree. */
function wasGone({ committed }: CheckInput, path: string, span: Span): boolean {
  return firstState(committed.now.statesOf(path), span, (node) => node === undefined) !== undefined
}

function judgeNotice({ workers, workerEntries, sessionTimeoutMs }: CheckInput): Findings {
  const boundUs = noticedMost * sessionTimeoutMs * 1_000
  const attendances = workers.map((worker) => ({
    worker,
    attendance: new ConnectedPeriods(worker),
  }))
  const problems: string[] = []
  let noticedCount = 0
  for (const { name: killed, killedAtUs: fromUs } of workers) {
    if (fromUs === undefined) continue
    const toUs = fromUs + boundUs
    for (const { worker, attendance } of attendances) {
      if (worker.name === killed) continue
      const seen = workerEntries.filter(
        (statement) =>
          statement.by === worker.name &&
          statement.event.type === 'memberSeen' &&
          statement.event.member === killed,
      )
      if (lostWithin(seen, fromUs, toUs)) noticedCount++
      else if (attendance.covers({ fromUs, toUs }))
        problems.push(
          `${worker.name} has not noticed for ${boundUs / 1_000} ms that ${killed} is dead`,
        )
    }
  }
  return { problems, figures: [['losses noticed', noticedCount]] }
}

/** @param seen one detector's reports about one member */
function lostWithin(seen: readonly WorkerEntry[], fromUs: number, toUs: number): boolean {
  const before = seen.findLast(({ atUs }) => atUs <= fromUs)?.event
  const wasAlive = before?.type === 'memberSeen' && before.status === 'alive'
  return (
    !wasAlive ||
    seen.some(
      ({ atUs, event }) =>
        atUs > fromUs && atUs <= toUs && event.type === 'memberSeen' && event.status !== 'alive',
    )
  )
}
