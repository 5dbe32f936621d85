/**
 * Finds the earlier state of a subtree in the servers' retained history.
 *
 * 1. A path's state at the time is the state before its first later change. Zxids order a path's changes, also across partition groups.
 * 2. If that change lacks the value, the value is that of the earlier write with the same czxid and version.
 */
import { readSubtreePage } from '@quorate/client/internal'
import {
  type Client,
  sequenceOf,
  hasCode,
  checkCount,
  kindOf,
  type PastNodes,
} from './node-states.ts'
import { counted, formatTime } from '../reporting.ts'
import {
  ChangeFlag,
  ChangeStatus,
  ChangeType,
  type SubtreeHistoryRequest,
  type SubtreePage,
  type SubtreeRecord,
} from '@quorate/protocol'
import { denied, UndoError } from './undo-error.ts'

/** The nodes to put back: a subtree, and its missing ancestors up to `top`. */
export interface Scope {
  readonly top: string
  readonly has: (path: string) => boolean
}

/** What is known of one path. */
interface Trace {
  first: SubtreeRecord
  firstDeletion: SubtreeRecord | undefined
  sequence: number
  count: number
}

export class HistorySource {
  readonly traceByPath: Map<string, Trace> = new Map()
  readonly #zk: Client
  readonly #scope: Scope
  #isDenied = false

  constructor(zk: Client, scope: Scope) {
    this.#zk = zk
    this.#scope = scope
  }

  /** The times that the history covers, by the leaders' clocks. Undefined if the user cannot read any. */
  async period(): Promise<{ readonly fromMs: number; readonly untilMs: number } | undefined> {
    try {
      const pages = [...(await this.scan(Number.MAX_SAFE_INTEGER)).values()]
      const fromMs = Math.max(...pages.map(({ beginsAtMs }) => beginsAtMs))
      return { fromMs, untilMs: Math.max(fromMs, ...pages.map(({ nowMs }) => nowMs)) }
    } catch (error) {
      if (error instanceof UndoError) return undefined
      throw error
    }
  }

  /** Traces all changes after the time. @returns the last page of each group */
  async scan(sinceMs: number): Promise<ReadonlyMap<number, SubtreePage>> {
    const leftAtMsByGroup = new Map([[0, 0]])
    const pageByGroup = new Map<number, SubtreePage>()
    for (const group of leftAtMsByGroup.keys())
      for await (const page of this.#pages({ group, sinceMs, before: null })) {
        pageByGroup.set(group, page)
        for (const { id, leftAtMs } of page.groups)
          leftAtMsByGroup.set(id, Math.max(leftAtMs, leftAtMsByGroup.get(id) ?? 0))
        this.#isDenied ||= page.isDenied
        for (const record of page.records) if (this.#scope.has(record.path)) this.#trace(record)
      }
    const gaps = [...pageByGroup].filter(([, { status }]) => status !== ChangeStatus.ok)
    if (gaps.length === 0) return pageByGroup
    const fromMs = Math.max(
      ...gaps.map(([id, page]) => page.beginsAtMs || leftAtMsByGroup.get(id)!),
    )
    throw notCovered(
      fromMs > sinceMs
        ? `The retained history covers only the times from ${formatTime(fromMs)} until now`
        : 'A part of the retained history is unavailable on this server',
    )
  }

  /** Like {@link scan}, as far as the servers answer. */
  async scanAvailable(sinceMs: number): Promise<void> {
    await this.scan(sinceMs).catch((error: unknown) => {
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
  async read(timeMs: number): Promise<PastNodes> {
    const pageByGroup = await this.scan(timeMs)
    if (this.#isDenied) throw denied(`all changes in ${this.#scope.top}`)
    const valueless = new Map<string, Trace>()
    for (const [path, trace] of this.traceByPath) {
      const { type, flags } = trace.first
      if (type === ChangeType.created) continue
      if (flags === ChangeFlag.unreadable) throw denied(`the earlier state of ${path}`)
      if (flags === ChangeFlag.valueMissing) valueless.set(path, trace)
    }
    for (const [group, { next }] of pageByGroup)
      if (next !== null && valueless.size > 0) await this.#findValues(group, next, valueless)
    const [example] = valueless.keys()
    if (example !== undefined)
      throw notCovered(
        `The retained history lacks the value of ${counted(valueless.size, 'node')} at that time, such as ${example}. With quorate.history.keepDeletedValues=true, it keeps more of future deletes`,
      )
    const past: PastNodes = new Map()
    for (const [path, { first, firstDeletion, sequence }] of this.traceByPath) {
      const { type, value, acl, stat } = first
      const kind = firstDeletion && kindOf(firstDeletion.nodeType)
      const aversion = type === ChangeType.acl ? stat.aversion - 1 : stat.aversion
      const node = { value, acl, kind, sequence, czxid: stat.czxid, ctime: stat.ctime, aversion }
      past.set(path, type === ChangeType.created ? undefined : node)
    }
    this.traceByPath.clear()
    return past
  }

  #trace(record: SubtreeRecord): void {
    const { type, path, zxid, stat } = record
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
    }
    trace.count++
    checkCount(this.traceByPath.set(path, trace))
  }

  async #findValues(
    group: number,
    before: Uint8Array,
    valueless: Map<string, Trace>,
  ): Promise<void> {
    for await (const { records } of this.#pages({ group, sinceMs: -1, before })) {
      for (const { path, stat, value } of records) {
        const trace = valueless.get(path)
        if (trace?.first.stat.czxid !== stat.czxid) continue
        const writeCount = trace.first.type === ChangeType.changed ? 1 : 0
        if (((stat.version + writeCount) | 0) !== trace.first.stat.version) continue
        trace.first = { ...trace.first, value }
        valueless.delete(path)
      }
      if (valueless.size === 0) return
    }
  }

  async *#pages(start: Omit<SubtreeHistoryRequest, 'path'>): AsyncGenerator<SubtreePage> {
    const path = this.#scope.top
    for (let { before } = start; ;) {
      const page = await readSubtreePage(this.#zk, { ...start, path, before }).catch(
        (error: unknown) => {
          if (hasCode(error, 'NoAuth')) throw denied(`${path} without a grant`)
          if (!hasCode(error, 'Unimplemented')) throw error
          throw notCovered(
            'The server has its history turned off, or is Apache ZooKeeper or an earlier release',
          )
        },
      )
      yield page
      if (page.isComplete || page.next === null) return
      before = page.next
    }
  }
}

function isUntouchedDeletion({ first: { type, stat }, count }: Trace, czxid: number): boolean {
  const isUntouched = (stat.version | stat.aversion | stat.cversion) === 0
  return count === 1 && type === ChangeType.deleted && stat.czxid === czxid && isUntouched
}

function notCovered(problem: string): UndoError {
  const message = `${problem}. Nothing was changed. To use backups, pass --from BACKUP_DIR.`
  return new UndoError('UNDO_NOT_COVERED', message)
}
