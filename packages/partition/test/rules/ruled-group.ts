/** A group's leader with real rules and a real tree. The test decides when proposals are applied. */
import assert from 'node:assert/strict'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { type SessionId, sessionIdLow } from '@quorate/protocol/txn/zxid'
import type { GroupLeader, LaneClaim, PrepareTxn } from '@quorate/replica/group/leader-rules'
import type { CommandName, Commands, Outcome } from '../../src/model/commands.ts'
import { UnitPatterns } from '../../src/model/unit-patterns.ts'
import { GroupRules } from '../../src/rules/group-rules.ts'
import { GroupTree, type Operation, requestOf } from '../transfer/group-tree.ts'

export const patterns = new UnitPatterns(['/t/*'])

export const idOf = (session: number): SessionId => BigInt(session) as SessionId

export class RuledGroup extends GroupTree {
  nowMs = 0
  readonly sessions = new Set<SessionId>()
  readonly rules: GroupRules

  constructor(group: number) {
    super()
    const clock = (): number => this.nowMs
    const leader: GroupLeader = {
      tree: this.tree,
      preparer: this.preparer,
      get nowMs() {
        return clock()
      },
      hasSession: (id) => this.sessions.has(id),
      propose: (prepare) => this.submit(prepare),
      closeSession: (id) => this.end(id),
    }
    this.rules = new GroupRules({ group, patterns, leader })
  }

  open(...sessions: readonly number[]): this {
    for (const session of sessions) this.openSession(session).sessions.add(idOf(session))
    return this.apply()
  }

  end(id: SessionId): void {
    this.sessions.delete(id)
    this.closeSession(sessionIdLow(id))
  }

  expire(session: number): void {
    if (this.rules.admitClose(idOf(session), undefined) === 0) this.end(idOf(session))
    this.apply()
  }

  submit(prepare: PrepareTxn, session = 0): void {
    const writer = new JuteWriter()
    prepare({ ...this.context(session), timeMs: this.nowMs }, writer)
    this.log.push(writer.copy())
  }

  /** Leaves the command in flight. */
  propose(name: string, args: unknown, payload?: Uint8Array): void {
    this.submit(this.rules.decide({ name, args: JSON.parse(JSON.stringify(args)), payload }))
  }

  call<Name extends CommandName>(
    name: Name,
    args: Commands[Name]['args'],
    payload?: Uint8Array,
  ): Outcome<Name> {
    this.propose(name, args, payload)
    this.apply().rules.applied()
    return this.tree.control.lastResult as Outcome<Name>
  }

  must<Name extends CommandName>(
    name: Name,
    args: Commands[Name]['args'],
    payload?: Uint8Array,
  ): Commands[Name]['result'] {
    const outcome = this.call(name, args, payload)
    assert.ok(outcome.ok, `${name}: ${JSON.stringify(outcome)}`)
    return outcome.value
  }

  refusal<Name extends CommandName>(name: Name, args: Commands[Name]['args']): string | undefined {
    const outcome = this.call(name, args)
    return outcome.ok ? undefined : outcome.refusal
  }

  /** The gate's answer. An array is a multi. Each call is from a new lane unless it names a token. */
  admit(write: Operation | readonly Operation[], claim: Partial<LaneClaim> = {}): number {
    const isMulti = !('kind' in write)
    const session = (isMulti ? write[0] : write).session ?? 1
    const type = isMulti ? OpCode.multi : OpCode[write.kind]
    const lane = { generation: 0, token: `lane ${this.#laneCount++}`, ...claim }
    const reader = isMulti ? multiOf(write) : requestOf(write)
    return this.rules.admit(idOf(session), lane, type, reader, this.context(session))
  }

  #laneCount = 0
}

function multiOf(operations: readonly Operation[]): JuteReader {
  const writer = new JuteWriter()
  for (const operation of operations) {
    const { bytes } = requestOf(operation)
    writeMultiHeader(writer, OpCode[operation.kind], false, -1)
    writer.writeBytes(bytes, 0, bytes.length)
  }
  writeMultiHeader(writer, -1, true, -1)
  return new JuteReader(writer.copy())
}
