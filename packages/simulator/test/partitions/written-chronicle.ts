/** Gives the checkers of a partitioned run a chronicle that a test writes by hand. It has one client with one session. */
import type { CopyState } from '@quorate/partition/model/records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { EventType } from '@quorate/protocol/client/watch-event'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { Answer, Operation } from '../../src/client/operation.ts'
import { parentOf } from '../../src/history/txn-steps.ts'
import { PartitionCheckers } from '../../src/partitions/checkers/partition-checkers.ts'
import { Runner } from '../../src/runner.ts'

export const session = 7n as SessionId
const otherSession = 8n as SessionId

/** It starts with `/units/a` in group 1 and `/units/b` in group 2. Each has the child `x`, whose data is "0". */
export class WrittenChronicle {
  readonly #runner = new Runner({ seed: 1 })
  readonly #checkers = new PartitionCheckers(this.#runner, {
    consensus: 'zab',
    isStandalone: false,
    isQuiet: false,
  })
  readonly #zxidByGroup = new Map<number, number>()
  #connection = 0
  #xid = 0

  constructor() {
    for (const id of [otherSession, session]) {
      this.#commit(0, { type: OpCode.createSession, timeOut: 1_000 }, id)
      this.#connect(id)
    }
    for (const path of ['/units', '/units/a', '/units/a/x', '/units/b', '/units/b/x'])
      this.create(0, path)
    this.move('/units/a', 0, 1)
    this.move('/units/b', 0, 2)
  }

  /** The checker that found the first violation. */
  get violated(): string | undefined {
    return this.#runner.violation?.checker
  }

  move(unit: string, from: number, to: number, zxidOffset: number = 100 * to): void {
    this.control(0, `unit:${unit}`, { group: to })
    this.copy(from, unit, 'released')
    this.copy(to, unit, 'active', zxidOffset)
  }

  copy(group: number, unit: string, state: CopyState, zxidOffset = 0): void {
    this.control(group, `copy:${unit}`, { state }, { zxidOffset })
  }

  control(group: number, key: string, value: object, effects: object = {}): void {
    const changes = [{ key, json: JSON.stringify(value) }]
    const rest = { cleanUp: 0n as SessionId, unit: '', page: null, purgeCount: 0, keepsTop: false }
    const body = { ...rest, changes, zxidOffset: 0, result: '', ...effects }
    this.#commit(group, { type: OpCode.partition, ...body }, otherSession)
  }

  beginClose(): void {
    this.control(0, `session:${formatSessionId(session)}`, { closingAt: 1 })
  }

  /** A create by another client, or an ephemeral one by this client. */
  create(group: number, path: string, ephemeral = false): void {
    const parentCVersion = this.#checkers.chronicle.tree.nodes.get(parentOf(path))!.cversion + 1
    const body = { path, data: utf8Encode('0'), acl: [], ephemeral, parentCVersion }
    const owner = ephemeral ? session : otherSession
    this.send({ type: 'ping' }, owner)
    this.#commit(group, { type: OpCode.create, ...body }, owner)
    this.reply({ type: 'ping' }, {}, owner)
  }

  /** A write by another client. */
  set(group: number, path: string, data: string): void {
    this.send({ type: 'ping' }, otherSession)
    this.applySet(group, path, data, otherSession)
    this.reply({ type: 'ping' }, {}, otherSession)
  }

  /** Commits the last request as a setData. */
  applySet(group: number, path: string, data: string, owner: SessionId = session): void {
    const version = this.#checkers.chronicle.tree.nodes.get(path)!.version + 1
    this.#commit(group, { type: OpCode.setData, path, data: utf8Encode(data), version }, owner)
  }

  read(path: string, data: string, watch = false): void {
    this.ask({ type: 'getData', path, watch }, { data })
  }

  ask(operation: Operation, answer: Answer = {}): void {
    this.send(operation)
    this.reply(operation, answer)
  }

  send(operation: Operation, id: SessionId = session): void {
    const xid = ++this.#xid
    this.#runner.world.observe({ type: 'invoked', ...this.#moment(id), xid, operation })
  }

  reply(operation: Operation, answer: Answer = {}, id: SessionId = session): void {
    const reply = { xid: this.#xid, zxid: 0, err: ErrorCode.Ok, operation, answer }
    this.#runner.world.observe({ type: 'replied', ...this.#moment(id), ...reply })
  }

  event(event: EventType, path: string): void {
    const moment = this.#moment(session)
    this.#runner.world.observe({ type: 'notified', ...moment, event, path, zxid: 0 })
  }

  eventOnOldConnection(event: EventType, path: string): void {
    const moment = { ...this.#moment(session), connection: this.#connection - 1 }
    this.#runner.world.observe({ type: 'notified', ...moment, event, path, zxid: 0 })
  }

  reconnect(): void {
    this.#runner.world.observe({ type: 'disconnected', ...this.#moment(session) })
    this.#connection++
    this.#connect(session)
  }

  #connect(id: SessionId): void {
    const moment = this.#moment(id)
    this.#runner.world.observe({ type: 'connected', ...moment, server: 's', timeoutMs: 1 })
  }

  #moment(id: SessionId): { client: string; session: SessionId; connection: number } {
    return { client: 'client', session: id, connection: id === session ? this.#connection : -1 }
  }

  #commit(group: number, body: TxnBody, clientId: SessionId): void {
    const zxid = (this.#zxidByGroup.get(group) ?? 0) + 1
    this.#zxidByGroup.set(group, zxid)
    const header = { clientId, cxid: this.#xid, zxid, time: 0, type: body.type }
    this.#checkers.commit(group, { header, body, digest: undefined })
  }
}
