/** Reads a subtree's history backwards, from each partition group that has a part of it. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { type PageHooks, readSubtreePage } from '@quorate/client/changes/undo-calls'
import { hasCode } from '@quorate/client/zookeeper-error'
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import type { SubtreeHistoryRequest, SubtreePage } from '@quorate/protocol/client/subtree-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { formatTime } from '../reporting.ts'
import type { Change } from './change.ts'
import { type ChangePage, isLastPage, KeptPages } from './kept-pages.ts'
import type { Client, Scope } from './node-states.ts'
import { historyDenied, notCovered, type UndoError } from './undo-error.ts'
import type { UndoRequest } from './undo-request.ts'

/** A place in the history. The time applies to the groups without a zxid. */
export interface Point {
  readonly timeMs: number
  readonly zxidByGroup?: ReadonlyMap<number, Zxid>
}

type Request = Omit<SubtreeHistoryRequest, 'path'>

type WalkRequest = Pick<Request, 'sinceMs' | 'wanted'> & { readonly untilZxid?: Zxid }

interface PendingPage {
  readonly page: Promise<SubtreePage>
  next?: PendingPage
}

const attemptsMax = 10

export class HistoryPages {
  readonly zk: Client
  readonly scope: Scope
  readonly options: Partial<UndoRequest>
  /** For each group that has answered, the time after which it has all changes. */
  readonly beginMsByGroup: Map<number, number> = new Map()
  readonly #kept: KeptPages
  #readCount = 0

  constructor(zk: Client, scope: Scope, options: Partial<UndoRequest> = {}) {
    this.zk = zk
    this.scope = scope
    this.options = options
    this.#kept = new KeptPages(options.limit && options.limit.valueBytes / 2)
  }

  /** A request for `wanted` changes waits for as long as the server reads its files, and outlasts a lost connection. */
  async page(
    request: Request,
    zk: Client = this.zk,
    arrived?: PageHooks['arrived'],
  ): Promise<SubtreePage> {
    const path = this.scope.top
    const waits = Boolean(request.wanted?.length)
    const progressed = (): void => {
      this.options.signal?.throwIfAborted()
      this.options.progressed?.({
        done: this.#readCount,
        unit: waits ? "changes, now from the server's files" : 'changes',
      })
    }
    for (let count = 1; ; count++)
      try {
        progressed()
        const hooks = { waiting: waits ? progressed : undefined, arrived }
        const page = await readSubtreePage(zk, { ...request, path }, hooks)
        this.#readCount += page.records.length
        return page
      } catch (error) {
        if (hasCode(error, 'NoAuth')) throw historyDenied(path)
        if (hasCode(error, 'Unimplemented'))
          throw notCovered('The server has its history turned off, or is Apache ZooKeeper')
        const isLost =
          hasCode(error, 'ConnectionLoss') ||
          hasCode(error, 'SessionExpired') ||
          (waits && hasCode(error, 'OperationTimeout'))
        if (!isLost || zk !== this.zk || count === attemptsMax) throw error
      }
  }

  /**
   * @param request a walk without `wanted` may leave out the changes after `untilZxid`
   * @param visit returns whether it has seen enough of the group
   * @returns the time from which the groups that gave no answer are not needed, or 0 if that is unknown. Undefined if all answered.
   */
  async walk(
    { untilZxid = Infinity, ...request }: WalkRequest,
    visit: (changes: readonly Change[], page: SubtreePage, group: number) => boolean,
    groups: Iterable<number> = [],
  ): Promise<number | undefined> {
    const leftAtMsByGroup = new Map([0, ...groups].map((id) => [id, 0]))
    const gaps: (readonly [number, number])[] = []
    for (const group of leftAtMsByGroup.keys()) {
      const fresh = (before: Uint8Array | null): AsyncGenerator<ChangePage> =>
        this.#pages({ ...request, group, before })
      const pages =
        request.wanted === undefined
          ? fresh(this.#kept.cursorFor(group, untilZxid))
          : this.#kept.read(group, fresh)
      for await (const { page, changes } of pages) {
        for (const { id, leftAtMs } of page.groups)
          leftAtMsByGroup.set(id, Math.max(leftAtMs, leftAtMsByGroup.get(id) ?? 0))
        if (page.status !== ChangeStatus.ok) {
          gaps.push([group, page.beginsAtMs])
          break
        }
        this.beginMsByGroup.set(group, page.beginsAtMs)
        if (visit(changes, page, group)) break
      }
    }
    return gaps.length === 0
      ? undefined
      : Math.max(...gaps.map(([id, atMs]) => atMs || leftAtMsByGroup.get(id)!))
  }

  /** From the second page on, the server builds the next page while the client decodes and handles the current one. */
  async *#pages(request: Request): AsyncGenerator<ChangePage> {
    const { group } = request
    let readsAhead = false
    const read = (before: Uint8Array | null): PendingPage => {
      const pending: PendingPage = {
        page: this.page({ ...request, before }, this.zk, async (head) => {
          if (!readsAhead || isLastPage(head)) return
          pending.next = read(head.next)
          // The client sends its requests at the end of the event-loop iteration.
          await nextIteration()
        }),
      }
      // Nobody waits for it if the caller has seen enough.
      pending.page.catch(() => {})
      return pending
    }
    try {
      for (let pending = read(request.before); ; readsAhead = true) {
        const page = await pending.page
        const changes = page.records.filter(({ path }) => this.scope.has(path)) as Change[]
        for (const change of changes) change.group = group
        yield { page, changes }
        if (isLastPage(page)) return
        pending = pending.next ?? read(page.next)
      }
    } finally {
      readsAhead = false
    }
  }

  /** Visits the changes after the point. @returns whether some are hidden from the user @throws UndoError */
  async after({ timeMs, zxidByGroup }: Point, visit: (change: Change) => void): Promise<boolean> {
    let isDenied = false
    let mayBeDenied = false
    let earliestMs = timeMs
    const gapMs = await this.walk(
      { sinceMs: timeMs, wanted: zxidByGroup && [] },
      (changes, page, group) => {
        const { extent } = page
        const zxid = zxidByGroup?.get(group)
        for (const it of changes) {
          if (zxid === undefined ? (it.timeMs ?? Infinity) <= timeMs : it.zxid <= zxid) continue
          earliestMs = Math.min(earliestMs, (it.timeMs ?? Infinity) - 1)
          visit(it)
        }
        const isLast =
          extent !== undefined &&
          (zxid === undefined ? extent.peakMs <= timeMs : extent.zxid <= zxid)
        if (extent && page.next === null && extent.zxid > (zxid ?? Infinity))
          throw gapError(page.beginsAtMs, timeMs)
        if (extent && (isLast || page.next === null)) mayBeDenied ||= page.isDenied
        else isDenied ||= page.isDenied
        return isLast
      },
      zxidByGroup?.keys(),
    )
    if (gapMs !== undefined) throw gapError(gapMs, timeMs)
    if (isDenied || !mayBeDenied) return isDenied
    // The last page also has changes from before the point.
    return await this.after(
      { timeMs: Math.max(earliestMs, ...this.beginMsByGroup.values()) },
      () => {},
    )
  }
}

/** Changes of one transaction are read newest first too. */
export function oldestFirst(changes: readonly Change[]): readonly Change[] {
  return changes.toReversed().toSorted((a, b) => a.zxid - b.zxid)
}

export function gapError(fromMs: number, timeMs: number): UndoError {
  return notCovered(
    fromMs > timeMs
      ? `The retained history covers only the times from ${formatTime(fromMs)} until now`
      : 'A part of the retained history is unavailable on this server',
    'Another --server may reach further back. To use backups, pass --from BACKUP_DIR',
  )
}
