/**
 * The client's result for the last applied transaction: the error code and reply body at the time it took effect. Every server computes it
 * for every transaction, even during replay, so that all servers have the same {@link OutcomeTable}.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { statLength } from '@quorate/protocol/client/stat'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { WriterView } from '../store/writer-view.ts'
import { absent, IntField } from '../store/node-store.ts'
import { bodyBytesMax } from '../outcomes/outcome-buffer.ts'
import type { TreeState } from '../store/tree-state.ts'
import type { ApplyObserver } from './txn-applier.ts'

/** The writer is reused unless its buffer has grown beyond this size. */
const bodyBytesKept = 2 * bodyBytesMax

export class TxnResult implements ApplyObserver {
  /** The body of the reply: bytes from {@link start} up to the position. Empty when the request failed. */
  body: JuteWriter
  start = 0
  readonly #state: TreeState
  readonly #out = new WriterView()
  #isMulti = false
  #err: number = ErrorCode.Ok
  #isMoved = false

  constructor(state: TreeState) {
    this.#state = state
    this.body = new JuteWriter(1024)
  }

  /**
   * The error code of the whole request. A multi reports errors per operation instead, except for SessionMoved, which an Apache ZooKeeper
   * leader logs in the operations.
   */
  get err(): number {
    if (this.#isMoved) return ErrorCode.SessionMoved
    return this.#isMulti ? ErrorCode.Ok : this.#err
  }

  /** Whether the request came through a server that its session has left. No reply is sent then. */
  get isMoved(): boolean {
    return this.#isMoved
  }

  /**
   * Called before a transaction of this type is applied.
   * @param keepsBodies whether the bodies of earlier transactions must stay in place
   */
  begin(type: number, keepsBodies: boolean): void {
    this.#isMulti = type === OpCode.multi
    this.#isMoved = false
    if (!keepsBodies) {
      if (this.body.bytes.length > bodyBytesKept) this.body = new JuteWriter(1024)
      this.body.clear()
    }
    this.start = this.body.position
  }

  operationApplied(
    type: number,
    err: number,
    node: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.#err = err
    if (err === ErrorCode.SessionMoved) this.#isMoved = true
    if (this.#isMulti) this.#addMultiResult(type, err, node, bytes, start, end)
    else if (err === ErrorCode.Ok) this.#writeBody(type, node, bytes, start, end)
  }

  /** Called after the whole transaction has been applied. */
  end(): void {
    if (this.#isMulti) writeMultiHeader(this.body, -1, true, -1)
  }

  #writeBody(type: number, node: number, bytes: Uint8Array, start: number, end: number): void {
    const { body } = this
    switch (type) {
      case OpCode.create:
      case OpCode.partition:
        body.writeSpan(bytes, start, end)
        break
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        body.writeSpan(bytes, start, end)
        this.#writeStat(node)
        break
      case OpCode.reconfig:
        this.#writeData(node)
        this.#writeStat(node)
        break
      case OpCode.setData:
      case OpCode.setACL:
        this.#writeStat(node)
        break
      default:
        break
    }
  }

  #addMultiResult(
    type: number,
    err: number,
    node: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const { body } = this
    switch (type) {
      case OpCode.error:
        writeMultiHeader(body, OpCode.error, false, err)
        body.writeInt(err)
        break
      case OpCode.create:
      case OpCode.createIfNotExists:
        writeMultiHeader(body, type, false, ErrorCode.Ok)
        body.writeSpan(bytes, start, end)
        break
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        writeMultiHeader(body, OpCode.create2, false, ErrorCode.Ok)
        body.writeSpan(bytes, start, end)
        this.#writeStat(node)
        break
      case OpCode.setData:
        writeMultiHeader(body, OpCode.setData, false, ErrorCode.Ok)
        this.#writeStat(node)
        break
      default:
        writeMultiHeader(body, type, false, ErrorCode.Ok)
        break
    }
  }

  #writeData(node: number): void {
    const { nodes } = this.#state
    const at = nodes.dataOffset(node)
    this.body.writeSpan(nodes.dataChunk(node), at, at + nodes.int(node, IntField.dataLength))
  }

  /** The node is absent only during replay over a fuzzy snapshot, and no client receives that result. */
  #writeStat(node: number): void {
    const at = this.#out.reserve(this.body, statLength)
    const { bytes, view } = this.#out
    if (node === absent) bytes.fill(0, at, at + statLength)
    else this.#state.nodes.setStat(node, view, at, this.#state.ownerKind(node) === 'session')
  }
}
