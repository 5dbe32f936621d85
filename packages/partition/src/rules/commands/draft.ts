/** The transaction of one command while it is being decided. A refused command changes nothing. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { GroupLeader } from '@quorate/replica/group/leader-rules'
import type { PartitionChange } from '@quorate/tree/partition/partition-change'
import type { RequestContext } from '@quorate/tree/prepare/request-context'
import type { CommandName, Commands, Refusal } from '../../model/commands.ts'
import type { GroupId, StatZxid } from '../../model/records.ts'
import type { UnitPatterns } from '../../model/unit-patterns.ts'
import type { Key } from '../control-keys.ts'
import type { ProposedTable } from '../proposed-table.ts'
import type { WritePause } from '../write-pause.ts'

/** What the rules of one term decide against. */
export interface TermState {
  readonly group: GroupId
  readonly patterns: UnitPatterns
  readonly leader: GroupLeader
  readonly table: ProposedTable
  readonly pause: WritePause
}

export class Refused {
  readonly refusal: Refusal
  readonly message: string

  constructor(refusal: Refusal, message: string) {
    this.refusal = refusal
    this.message = message
  }
}

export type Deciders<Names extends CommandName> = {
  readonly [Name in Names]: (
    draft: Draft,
    args: Commands[Name]['args'],
  ) => Commands[Name]['result'] | Refused
}

export class Draft {
  readonly term: TermState
  /** The log zxid of the transaction. */
  readonly zxid: Zxid
  /** Milliseconds since 1970. */
  readonly timeMs: number
  readonly payload: Uint8Array | undefined
  readonly changes: Map<string, unknown> = new Map()
  /** What the transaction does besides changing the control table. */
  effects: Omit<PartitionChange, 'changes' | 'result'> = {}

  constructor(term: TermState, context: RequestContext, payload?: Uint8Array) {
    this.term = term
    this.zxid = context.zxid
    this.timeMs = context.timeMs
    this.payload = payload
  }

  get position(): StatZxid {
    return this.zxid + this.term.leader.preparer.zxidOffset
  }

  get<Value>(key: Key<Value>): Value | undefined {
    return this.changes.has(key) ? (this.changes.get(key) as Value) : this.term.table.get(key)
  }

  set<Value>(key: Key<Value>, value: NoInfer<Value>): void {
    this.changes.set(key, value)
  }

  delete(key: string): void {
    if (this.get(key) !== undefined) this.changes.set(key, undefined)
  }

  raise(key: Key<number>, floor: number): void {
    if (floor > (this.get(key) ?? 0)) this.set(key, floor)
  }
}
