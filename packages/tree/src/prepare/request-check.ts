/**
 * Parses a client's write without executing it, to check that the leader can read it and whether it creates an ephemeral. A server does
 * this before it forwards a write, because an Apache ZooKeeper leader may never answer a request that it cannot read.
 */
import { isCreateMode } from '@quorate/protocol/client/create-mode'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { isCreate, nextOperation, WriteRequest } from './write-request.ts'

export class RequestCheck {
  readonly #request = new WriteRequest()
  #createsEphemeral = false

  /**
   * @param reader positioned at the request's record; the call advances it past the record
   * @returns whether the request creates an ephemeral node
   * @throws JuteError when the request is malformed
   */
  createsEphemeral(type: number, reader: JuteReader): boolean {
    this.#createsEphemeral = false
    if (type === OpCode.multi) this.multiCount(reader)
    else {
      this.#request.read(type, reader)
      this.#createsEphemeral = this.#request.isEphemeral
    }
    return this.#createsEphemeral
  }

  /**
   * The op code under which to forward the request that {@link createsEphemeral} read last. An Apache leader creates a container only
   * for createContainer, which has the same record as create.
   */
  forwardedType(type: number): number {
    return type === OpCode.create || type === OpCode.create2 ? this.#request.type : type
  }

  /**
   * Counts the operations of a multi, and checks that each is allowed and can be decoded.
   * @throws JuteError when an operation is invalid
   */
  multiCount(reader: JuteReader): number {
    for (let count = 0; ; count++) {
      const type = nextOperation(reader)
      if (type === undefined) return count
      const problem = WriteRequest.isMultiOp(type)
        ? this.#multiOpProblem(type, reader)
        : `an operation of type ${type}`
      if (problem !== undefined)
        throw new JuteError('JUTE_UNKNOWN_TYPE', `a multi cannot contain ${problem}`)
    }
  }

  /** The defect in this operation, if any, that makes Apache ZooKeeper 3.9 reject the whole multi while parsing it. */
  #multiOpProblem(type: number, reader: JuteReader): string | undefined {
    const request = this.#request
    request.readMultiOp(type, reader)
    if (request.isPathNull) return 'a null path'
    if (!isCreate(type)) return undefined
    if (request.isEphemeral) this.#createsEphemeral = true
    if (!isCreateMode(request.flags)) return `a create with the flags ${request.flags}`
    return request.isAclNull ? 'a null ACL' : undefined
  }
}
