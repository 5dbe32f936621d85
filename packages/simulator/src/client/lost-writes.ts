/** The writes of a protocol-level client whose replies were lost. The client asks for their outcomes once, on its next connection. */
import { isSequential } from '@quorate/protocol/client/create-mode'
import { OpCode } from '@quorate/protocol/client/op-code'
import { createdPathsProof, type EndedSession } from '@quorate/protocol/client/outcome-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { type Answer, isWrite, type Operation, writesIn } from './operation.ts'
import { decodeOutcomes } from './operation-decoder.ts'

export interface Unanswered {
  readonly xid: number
  readonly operation: Operation
  /** The last zxid that the client had seen on the connection when it sent the request. */
  readonly after: Zxid
}

export class LostWrites {
  #writes: readonly Unanswered[] = []
  #owner: EndedSession | undefined

  /** A connection of this session has ended. The writes of an earlier one are kept only if it had none. */
  lost(owner: EndedSession, unanswered: readonly Unanswered[]): void {
    const writes = unanswered.filter(
      ({ operation }) => isWrite(operation) && operation.type !== 'closeSession',
    )
    if (writes.length === 0) return
    this.#writes = writes
    this.#owner = owner
  }

  /** Undefined if no write was lost. @param session that of the connection that asks */
  query(session: SessionId): Operation | undefined {
    if (this.#writes.length === 0) return undefined
    return {
      type: 'outcomes',
      questions: this.#writes.map(({ xid, after }) => ({ xid, after })),
      ended: this.#owner?.id === session ? undefined : this.#owner,
      proofs: this.#writes.map(({ operation }) => proofOf(operation)),
    }
  }

  /** Decodes the reply to the query, and forgets the writes. */
  answered(body: Uint8Array): Answer {
    // The opcode matters only for a create without a Stat, which these clients do not send.
    const sent = this.#writes.map((write) => [write.xid, { ...write, code: OpCode.error }] as const)
    this.#writes = []
    return { outcomes: decodeOutcomes(body, new Map(sent)) }
  }
}

function proofOf(operation: Operation): Uint8Array {
  const creates = writesIn(operation).filter((it) => 'mode' in it)
  return createdPathsProof(
    creates.map(({ path, mode }) => (isSequential(mode) ? `${path}0000000000` : path)),
  )
}
