/** The request and response of {@link OpCode.outcomes}, which looks up the outcomes of writes whose replies were lost. */
import { buffer, type Codec, int, record, sessionId, vector, zxid } from '../jute/codec.ts'
import { sha1 } from '@noble/hashes/legacy.js'
import { utf8Encode } from '../platform/utf8.ts'
import type { SessionId, Zxid } from '../txn/zxid.ts'

/** int xid · long after */
export interface OutcomeQuestion {
  /** The xid of the write. */
  readonly xid: number
  /** A zxid that the client had seen when it sent the write. An earlier transaction with the same xid belongs to another write. */
  readonly after: Zxid
}

/** An earlier session of the client, which must have ended, with the password that proves that the client owned it. */
export interface EndedSession {
  readonly id: SessionId
  readonly passwd: Uint8Array | null
}

/** vector of OutcomeQuestion [· long id · buffer passwd [· vector of buffer proofs]], where id 0 means the current session */
export interface OutcomesRequest {
  readonly questions: readonly OutcomeQuestion[]
  /** The session that sent the writes. If absent, it is the current session. */
  readonly ended?: EndedSession | undefined
  /**
   * For each question, the {@link createdPathsProof} of its write, or null if it creates no node. Without `ended`, the server must have
   * announced `Capability.outcomeProofs`.
   */
  readonly proofs?: readonly (Uint8Array | null)[] | undefined
}

/**
 * Computes the proof that a client knows the paths that its write creates, apart from their sequence numbers.
 * @param paths in the order of the operations. The path of a sequential node ends with any ten digits
 */
export function createdPathsProof(paths: readonly string[]): Uint8Array {
  return sha1(utf8Encode(paths.map(withoutSequenceNumber).join('\0')))
}

export function withoutSequenceNumber(path: string): string {
  return /^\d{10}$/.test(path.slice(-10)) ? path.slice(0, -10) : path
}

const outcomeQuestions = vector(record({ xid: int, after: zxid }))
const endedSession: Codec<EndedSession> = record({ id: sessionId, passwd: buffer })
const ownSession: EndedSession = { id: 0n as SessionId, passwd: null }
const proofList = vector(buffer)

export const outcomesRequest: Codec<OutcomesRequest> = {
  encode(writer, { questions, ended, proofs }) {
    outcomeQuestions.encode(writer, questions)
    if ((ended ?? proofs) !== undefined) endedSession.encode(writer, ended ?? ownSession)
    if (proofs !== undefined) proofList.encode(writer, proofs)
  },
  decode(reader) {
    const questions = outcomeQuestions.decode(reader)
    if (reader.remaining === 0) return { questions }
    const ended = endedSession.decode(reader)
    if (reader.remaining === 0) return { questions, ended }
    return { questions, ...(ended.id !== 0n && { ended }), proofs: proofList.decode(reader) }
  },
}

export const OutcomeState = {
  /** The write did not become a transaction, and never will. */
  neverApplied: 0,
  /** The write became a transaction. `zxid`, `err` and `body` are what the reply would have held. */
  applied: 1,
  /** The server no longer knows the outcome. */
  unknown: 2,
  /** The write has not become a transaction but still may, because its session has not ended. */
  undecided: 3,
} as const

/** int xid · int state · long zxid · int err · buffer body */
export interface OutcomeAnswer {
  readonly xid: number
  /** One of {@link OutcomeState}. */
  readonly state: number
  /** 0 unless the write was applied, and always in a partitioned ensemble. */
  readonly zxid: Zxid
  /** 0 unless the write was applied. */
  readonly err: number
  /** The record that follows the reply header, or null unless the write was applied. */
  readonly body: Uint8Array | null
}

/** vector of OutcomeAnswer, in the order of the questions */
export const outcomesResponse: Codec<readonly OutcomeAnswer[]> = vector(
  record({ xid: int, state: int, zxid, err: int, body: buffer }),
)
