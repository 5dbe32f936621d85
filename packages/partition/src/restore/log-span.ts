/** A summary of consecutive transactions in one replica's log: what a restore must know about them before it applies any. */
import { restoreEpochMargin } from '@quorate/log/backup/backup-state'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { partitionTxn, type PartitionTxn } from '@quorate/protocol/txn/partition-txn'
import { txnHeader } from '@quorate/protocol/txn/txn-records'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type {
  Checkpoint,
  CopyRecord,
  GroupId,
  Layout,
  StatZxid,
  UnitRecord,
} from '../model/records.ts'
import { checkpointPrefix, layoutKey, unitOfCopyKey, unitPrefix } from '../rules/control-keys.ts'

/** A step of a move in its source or its target. `emptied` begins a new copy, and `released` hands a served one over. */
export interface CopyStep {
  readonly zxid: Zxid
  readonly attempt: Zxid
  readonly kind: 'emptied' | 'sealed' | 'frozen' | 'released'
}

/** The commit of a move in the root group. */
export interface MoveCommit {
  readonly zxid: Zxid
  readonly attempt: Zxid
  readonly unit: string
  readonly to: GroupId
}

/** Consecutive transactions that are after the requested time. A log has several runs if a clock has gone back. */
export interface LateRun {
  readonly first: Zxid
  last: Zxid
  /** Root group only: the positions of the first checkpoint that was sampled after this run had begun. */
  positions?: ReadonlyMap<GroupId, StatZxid>
}

/** Positions that are this far apart are in different epochs. */
const epochDistanceMin = 2 ** 31

/**
 * Whether `quorate recover` or `quorate restore` has changed the history between two zxids. Both skip `restoreEpochMargin` epochs, but from
 * the last epoch that their input shows, which can be earlier than that of `before`.
 */
export function isRecoveredBetween(before: Zxid, after: Zxid): boolean {
  return epochOf(after) - epochOf(before) >= restoreEpochMargin / 2
}

/** What is known, apart from dates, about the place of the requested time in a group's log. */
export interface ZxidBounds {
  /** This transaction and all earlier ones are before the requested time. */
  readonly min: Zxid
  /** All later transactions are after it. */
  readonly max: Zxid
}

export interface SpanOptions {
  readonly bounds?: ZxidBounds | undefined
  /** Infinity if all transactions are wanted. */
  readonly toTimeMs: number
  /** Formats milliseconds since 1970 as `--to-time` reads them. */
  readonly formatTime: (timeMs: number) => string
}

export class LogSpan {
  readonly folder: string
  readonly formatTime: SpanOptions['formatTime']
  first: Zxid = Infinity
  last: Zxid = 0
  lastTimeMs = 0
  count = 0
  /** Why the log does not continue after this span. Undefined at the end of the log, and at a recovery. */
  problem: string | undefined
  /** No Stat has a later zxid because of this span, as far as it shows the group's offset. */
  highestPosition: StatZxid = 0
  highestAttempt: Zxid = 0
  readonly stepsByUnit: Map<string, CopyStep[]> = new Map()
  // The remaining fields are filled for the root group only.
  readonly commits: MoveCommit[] = []
  /** The transaction that partitioned the tree. */
  partitioning: { readonly zxid: Zxid; readonly patterns: readonly string[] } | undefined
  /** For each group, the last position that the checkpoints show in each of its epochs. All of them are committed. */
  readonly milestonesByGroup: Map<GroupId, StatZxid[]> = new Map()
  readonly #lateRuns: LateRun[] = []
  readonly #toTimeMs: number
  readonly #bounds: ZxidBounds
  readonly #reader: JuteReader
  #zxidOffset = 0

  constructor(folder: string, { toTimeMs, bounds, formatTime }: SpanOptions) {
    this.formatTime = formatTime
    this.folder = folder
    this.#toTimeMs = toTimeMs
    this.#bounds = bounds ?? { min: 0, max: Infinity }
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0)
  }

  /** The log of a group that has had no transaction since `zxid`. */
  static emptyAfter(zxid: Zxid, folder: string, options: SpanOptions): LogSpan {
    return Object.assign(new LogSpan(folder, options), { first: zxid + 1, last: zxid })
  }

  /** The run that has `zxid`, or else the next one. */
  lateRunFrom(zxid: Zxid): LateRun | undefined {
    return this.#lateRuns.find(({ last }) => last >= zxid)
  }

  /** @throws JuteError */
  add(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#reader.reset(bytes, start, end)
    const { zxid, time: date, type } = txnHeader.decode(reader)
    // The first entry of a Raft or Paxos leader has no date, which must not look like a clock that went back.
    const time = date || this.lastTimeMs
    const txn = type === OpCode.partition ? partitionTxn.decode(reader) : undefined
    if (zxid > this.#bounds.max || (zxid > this.#bounds.min && time > this.#toTimeMs)) {
      const run = this.#lateRuns.at(-1)
      if (run?.last === this.last) run.last = zxid
      else this.#lateRuns.push({ first: zxid, last: zxid })
    }
    this.first = Math.min(this.first, zxid)
    this.last = zxid
    this.lastTimeMs = time
    this.count++
    if (txn !== undefined) this.#addPartitionTxn(txn)
    this.highestPosition = Math.max(this.highestPosition, zxid + this.#zxidOffset)
  }

  #addPartitionTxn(txn: PartitionTxn): void {
    this.#zxidOffset = txn.zxidOffset
    for (const { key, json } of txn.changes) {
      if (json === null) continue
      const unit = unitOfCopyKey(key)
      if (unit !== undefined) this.#addCopy(unit, JSON.parse(json) as CopyRecord, txn)
      else if (key.startsWith(checkpointPrefix)) this.#addCheckpoint(JSON.parse(json) as Checkpoint)
      else if (key.startsWith(unitPrefix)) {
        const { group: to, move } = JSON.parse(json) as UnitRecord
        if (move?.phase !== 'committed') continue
        const { attempt } = move
        this.commits.push({ zxid: this.last, attempt, unit: key.slice(unitPrefix.length), to })
      } else if (key === layoutKey) {
        const { nextGroupId, patterns } = JSON.parse(json) as Layout
        if (nextGroupId === 1) this.partitioning = { zxid: this.last, patterns }
      }
    }
  }

  #addCopy(unit: string, copy: CopyRecord, txn: PartitionTxn): void {
    const { attempt } = copy
    this.highestAttempt = Math.max(this.highestAttempt, attempt)
    const kind = kindOf(copy, txn)
    if (kind === undefined) return
    const steps = this.stepsByUnit.get(unit) ?? []
    const isRepeated = steps.at(-1)?.kind === kind && steps.at(-1)?.attempt === attempt
    if (!isRepeated) steps.push({ zxid: this.last, attempt, kind })
    this.stepsByUnit.set(unit, steps)
  }

  #addCheckpoint({ mapZxid, positions }: Checkpoint): void {
    for (const [id, position] of Object.entries(positions)) {
      const milestones = this.milestonesByGroup.get(Number(id)) ?? []
      if (position - (milestones.at(-1) ?? 0) < epochDistanceMin) milestones.pop()
      milestones.push(position)
      this.milestonesByGroup.set(Number(id), milestones)
      this.highestPosition = Math.max(this.highestPosition, position)
    }
    for (const run of this.#lateRuns)
      if (run.first <= mapZxid)
        run.positions ??= new Map(
          Array.from(this.milestonesByGroup, ([id, at]) => [id, at.at(-1)!]),
        )
  }
}

function kindOf(copy: CopyRecord, { result }: PartitionTxn): CopyStep['kind'] | undefined {
  const { state } = copy
  if (state === 'sealed' || state === 'frozen') return state
  if (state === 'released') return copy.destination && state
  // `unseal` writes the same record as `stage`, but keeps the nodes. Only their results differ.
  const outcome = JSON.parse(result) as { readonly value?: { readonly isStaged?: boolean } } | null
  return outcome?.value?.isStaged === true ? 'emptied' : undefined
}
