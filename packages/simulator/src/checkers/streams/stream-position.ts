/**
 * How far a stream has come in the committed history, as its items prove. A cursor stands for a copy of this state, so the checker
 * needs no knowledge of the cursor's format.
 *
 * 1. Passing a change that the reader was not given is a gap, unless its ACL hides it or its node has not been listed yet.
 * 2. A new stream, and the end of a listing across units, lie anywhere in a range of the history. The next item narrows that range.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { StreamItem, StreamTarget } from '../../history/stream-observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { parentOf } from '../../history/txn-steps.ts'
import { isAtOrBelow } from '../../partitions/model/units.ts'
import {
  type Change,
  changeProblem,
  type CommittedChanges,
  describeChange,
  hasOrder,
  mayOmit,
  nodeProblem,
  singleLane,
} from './committed-changes.ts'

/** Indexes into a lane's changes. The stream is past those before `next`, and may be past those before `nextMax`. */
interface LanePosition {
  readonly next: number
  readonly nextMax: number
}

const start: LanePosition = { next: 0, nextMax: 0 }

export class StreamPosition {
  readonly target: StreamTarget
  readonly #changes: CommittedChanges
  #byLane = new Map<string, LanePosition>()
  #zxid: Zxid = 0
  #isListing: boolean
  /** The nodes in the reader's copy, if the stream began with a listing. */
  #paths: Set<string> | undefined
  /** The changes that the current transaction still owes. */
  #owed: readonly Change[] = []

  constructor(changes: CommittedChanges, target: StreamTarget) {
    this.#changes = changes
    this.target = target
    this.#isListing = target.lists
    this.#paths = target.lists ? new Set() : undefined
  }

  /** A zxid that the stream is known to have reached. Those of different units are not comparable. */
  get zxid(): Zxid {
    return this.#changes.lanes === singleLane ? this.#zxid : 0
  }

  copy(): StreamPosition {
    const copy = new StreamPosition(this.#changes, this.target)
    copy.#byLane = new Map(this.#byLane)
    copy.#zxid = this.#zxid
    copy.#isListing = this.#isListing
    copy.#paths = this.#paths && new Set(this.#paths)
    copy.#owed = this.#owed
    return copy
  }

  /** A stream without a cursor has started at or before the end of the history. */
  started(): void {
    if (this.#isListing) return
    for (const [lane, { length }] of this.#changes.byLane)
      this.#byLane.set(lane, { next: 0, nextMax: length })
  }

  /** @param knownCount how many changes the server is known to have applied */
  changed(item: StreamItem, endsTransaction: boolean, knownCount: number): string | undefined {
    if (!this.#covers(item.path)) return 'it is outside the stream'
    const problem = this.#owed.length === 0 ? this.#beginTransaction(item) : undefined
    if (problem !== undefined) return problem
    const owed = this.#owed
    const at = owed.findIndex((it) => it.path === item.path && it.type === item.type)
    const change = owed[at]
    if (change?.zxid !== item.zxid)
      return `the transaction continues with ${owed.map(describeChange).join(', ') || 'nothing'}`
    const skipped = hasOrder(change) ? owed.slice(0, at) : []
    const rest = owed.filter((it) => it !== change && !skipped.includes(it))
    this.#owed = endsTransaction ? [] : rest
    this.#zxid = item.zxid - 1
    if (!endsTransaction && rest.length === 0)
      return 'it is not marked as the end of its transaction'
    return (
      this.#gapIn(skipped) ??
      changeProblem(item, change, knownCount) ??
      this.#applyToCopy(item) ??
      (endsTransaction ? this.#gapIn(rest) : undefined)
    )
  }

  listed(item: StreamItem): string | undefined {
    const { path, zxid } = item
    if (!this.#isListing) return 'no listing is in progress'
    if (!this.#covers(path)) return 'it is outside the stream'
    const lane = this.#changes.lanes.laneOf(path)
    const last = this.#changes.byLane.get(lane)?.[this.#in(lane).next - 1]
    if (last !== undefined && last.zxid > zxid)
      return `the stream had already passed ${describeChange(last)}`
    const node = this.#changes.nodeAt(path, zxid)
    return (
      this.#gapIn(this.#owed) ??
      this.#pass(lane, (change) => change.zxid <= zxid) ??
      (node === undefined ? 'the node did not exist' : nodeProblem(item, node)) ??
      this.#applyToCopy(item)
    )
  }

  /** The reader's copy must now be the state of its nodes. */
  ready(zxid: Zxid): string | undefined {
    if (!this.#isListing) return 'no listing is in progress'
    let problem = this.progressed(zxid)
    for (const lane of this.#changes.byLane.keys()) problem ??= this.#endListing(lane, zxid >= 0)
    this.#isListing = false
    return problem
  }

  progressed(zxid: Zxid): string | undefined {
    if (zxid < 0) return undefined
    this.#zxid = zxid
    const problem = this.#passAll((change) => change.zxid <= zxid)
    for (const [lane, { next }] of this.#byLane) this.#byLane.set(lane, { next, nextMax: 0 })
    return problem
  }

  /** The stream claims to have delivered the first `count` changes of the history. */
  caughtUp(count: number): string | undefined {
    return this.#isListing ? 'its listing has not ended' : this.#passAll((it) => it.ordinal < count)
  }

  #beginTransaction({ path, zxid }: StreamItem): string | undefined {
    const lane = this.#changes.lanes.laneOf(path)
    const found = this.#changes.byLane.get(lane)?.findLast((change) => change.zxid <= zxid)
    if (found?.zxid !== zxid) return `no change was committed at ${formatZxid(zxid)}`
    if (found.indexInLane < this.#in(lane).next) return 'it is repeated or out of order'
    const owed = found.transaction.filter((change) => this.#covers(change.path))
    for (const change of owed) {
      const problem = this.#pass(change.lane, ({ zxid: earlier }) => earlier < zxid)
      if (problem !== undefined) return problem
    }
    for (const change of found.transaction)
      if (change.lane === lane || owed.includes(change))
        this.#byLane.set(change.lane, { next: change.indexInLane + 1, nextMax: 0 })
    this.#owed = owed
    return undefined
  }

  #applyToCopy({ type, path }: StreamItem): string | undefined {
    const paths = this.#paths
    if (paths === undefined) return undefined
    const isNew = type === 'existing' || type === 'created'
    if (paths.has(path) === isNew) return `the reader ${isNew ? 'already has' : 'lacks'} that node`
    if (type === 'deleted') paths.delete(path)
    else paths.add(path)
    return undefined
  }

  /** Finds the range in which the lane had no nodes but those of the reader's copy. */
  #endListing(lane: string, isExact: boolean): string | undefined {
    const changes = this.#changes.byLane.get(lane)!
    const missing = new Set<string>()
    const apply = ({ type, path }: Change): void => {
      if (type === 'deleted') missing.delete(path)
      else if (this.#covers(path) && !this.#paths!.has(path)) missing.add(path)
    }
    const { next } = this.#in(lane)
    for (let at = 0; at < next; at++) apply(changes[at]!)
    const [lacked] = missing
    const exactAt = lacked === undefined ? [next] : []
    const end = isExact ? next : changes.length
    for (let at = next; at < end && this.#mayPass(changes[at]!); at++) {
      apply(changes[at]!)
      if (missing.size === 0) exactAt.push(at + 1)
    }
    if (exactAt.length === 0) return `its listing lacks ${lacked}`
    this.#byLane.set(lane, { next: exactAt[0]!, nextMax: exactAt.at(-1)! })
    return undefined
  }

  #passAll(isPassed: (change: Change) => boolean): string | undefined {
    let problem = this.#gapIn(this.#owed.filter(isPassed))
    for (const lane of this.#changes.byLane.keys()) problem ??= this.#pass(lane, isPassed)
    return problem
  }

  #pass(lane: string, isPassed: (change: Change) => boolean): string | undefined {
    const changes = this.#changes.byLane.get(lane) ?? []
    const { next: first, nextMax } = this.#in(lane)
    let next = first
    for (; next < changes.length && isPassed(changes[next]!); next++)
      if (next >= nextMax && !this.#mayPass(changes[next]!)) return gap(changes[next]!)
    if (next > first) this.#byLane.set(lane, { next, nextMax })
    return undefined
  }

  #gapIn(passed: readonly Change[]): string | undefined {
    const missed = passed.find((change) => !this.#mayPass(change))
    return missed && gap(missed)
  }

  #mayPass(change: Change): boolean {
    if (!this.#covers(change.path)) return true
    return (this.#isListing && !this.#paths!.has(change.path)) || mayOmit(change)
  }

  #covers(path: string): boolean {
    const { path: top, scope } = this.target
    if (scope === 'subtree') return isAtOrBelow(path, top)
    return path === top || (scope === 'children' && parentOf(path) === top)
  }

  #in(lane: string): LanePosition {
    return this.#byLane.get(lane) ?? start
  }
}

function gap(missed: Change): string {
  return `it has missed ${describeChange(missed)}`
}
