/**
 * Finds the earlier state of a subtree in the servers' retained history.
 *
 * A path's state at a point is the state before its first later change. Zxids order a path's changes, also across partition groups.
 */
import { ChangeType } from '@quorate/protocol/client/change-records'
import type { Change } from './change.ts'
import { HistoryPages, type Point } from './history-pages.ts'
import { fillValues, stateBefore } from './missing-values.ts'
import {
  checkCount,
  higherOf,
  kindOf,
  type PastNode,
  type PastNodes,
  sequenceOf,
} from './node-states.ts'
import { denied, UndoError } from './undo-error.ts'

/** What is known of one path. */
interface Trace extends Pick<PastNode, 'sequence' | 'highest'> {
  first: Change
  firstDeletion: Change | undefined
  count: number
}

export class HistorySource extends HistoryPages {
  readonly traceByPath: Map<string, Trace> = new Map()
  /** The ephemeral nodes that others than their owners have deleted. */
  readonly ephemerals: Change[] = []
  #heldBytes = 0

  /** The times that the history covers, by the leaders' clocks. Undefined if the user cannot read any. */
  async period(): Promise<{ readonly fromMs: number; readonly untilMs: number } | undefined> {
    try {
      let fromMs = 0
      let untilMs = 0
      const gapMs = await this.walk({ sinceMs: Number.MAX_SAFE_INTEGER }, (_, page) => {
        fromMs = Math.max(fromMs, page.beginsAtMs)
        untilMs = Math.max(untilMs, fromMs, page.nowMs)
        return true
      })
      return gapMs === undefined ? { fromMs, untilMs } : undefined
    } catch (error) {
      if (error instanceof UndoError) return undefined
      throw error
    }
  }

  /** Traces the changes after the time, as far as the servers answer. */
  async scanAvailable(sinceMs: number): Promise<void> {
    await this.after({ timeMs: sinceMs }, (it) => this.#trace(it)).catch((error: unknown) => {
      if (!(error instanceof UndoError)) throw error
    })
  }

  /** The nodes that were written or deleted after the time, without those that the servers may have deleted themselves. */
  async changedSince(sinceMs: number): Promise<ReadonlySet<string>> {
    await this.scanAvailable(sinceMs)
    const paths = new Set<string>()
    for (const [path, { first }] of this.traceByPath) {
      const { type = 'persistent' } = kindOf(first.nodeType) ?? {}
      if (first.type !== ChangeType.created && type === 'persistent') paths.add(path)
    }
    return paths
  }

  /** @throws UndoError */
  async read(point: Point): Promise<PastNodes> {
    if (await this.after(point, (it) => this.#trace(it)))
      throw denied(`all changes in ${this.scope.top}`)
    const firsts = Array.from(this.traceByPath.values(), ({ first }) => first)
    await fillValues(
      this,
      firsts.filter(({ type }) => type !== ChangeType.created),
    )
    const past: PastNodes = new Map()
    for (const [path, { first, firstDeletion, ...used }] of this.traceByPath)
      past.set(
        path,
        first.type === ChangeType.created ? undefined : stateBefore(first, firstDeletion, used),
      )
    this.traceByPath.clear()
    return past
  }

  #trace(record: Change): void {
    const { type, path, zxid, stat } = record
    if (stat.ephemeralOwner !== 0n) return void this.ephemerals.push(record)
    this.#heldBytes -= this.traceByPath.get(path)?.first.value?.length ?? 0
    const trace = this.traceByPath.get(path) ?? {
      first: record,
      firstDeletion: undefined,
      sequence: 0,
      count: 0,
    }
    // The items that have passed through a queue need no memory.
    if (type === ChangeType.created && isUntouchedDeletion(trace, zxid))
      return void this.traceByPath.delete(path)
    if (zxid <= trace.first.zxid) trace.first = record
    if (type === ChangeType.deleted) {
      if (zxid <= (trace.firstDeletion?.zxid ?? zxid)) trace.firstDeletion = record
      trace.sequence = Math.max(trace.sequence, sequenceOf(stat))
      trace.highest = higherOf(trace.highest, stat)
    }
    trace.count++
    this.#heldBytes += trace.first.value?.length ?? 0
    checkCount(this.traceByPath.set(path, trace), this.options.limit, this.#heldBytes)
  }
}

function isUntouchedDeletion({ first: { type, stat }, count }: Trace, czxid: number): boolean {
  const isUntouched = (stat.version | stat.aversion | stat.cversion) === 0
  return count === 1 && type === ChangeType.deleted && stat.czxid === czxid && isUntouched
}
