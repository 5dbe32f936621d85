/** Remembers the error in the latest reply, until the tracer learns which request that has answered. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'

/** The xid, the zxid and the error. */
const headerBytes = 16
/** Each result of a failed multi: the type -1, a boolean, and the error twice. */
const failedResultBytes = 13

export class LastReply {
  #xid = 0
  #err: number = ErrorCode.Ok
  /** It has a meaning only if the request was a multi, whose reply has no error in its header. */
  #operationErr: number = ErrorCode.Ok

  record(bytes: Uint8Array, start: number, end: number): void {
    this.#xid = readInt32(bytes, start)
    this.#err = readInt32(bytes, start + 12)
    this.#operationErr = ErrorCode.Ok
    for (let at = start + headerBytes; at + failedResultBytes <= end; at += failedResultBytes) {
      if (readInt32(bytes, at) !== OpCode.error) return
      this.#operationErr = readInt32(bytes, at + 5)
      if (this.#operationErr !== ErrorCode.Ok) return
    }
  }

  /** A request whose connection has closed has no reply, and so no error. */
  errorOf(type: number, xid: number): number {
    if (xid !== this.#xid) return ErrorCode.Ok
    return this.#err === ErrorCode.Ok && type === OpCode.multi ? this.#operationErr : this.#err
  }
}
