/** The passwords of sessions. They are derived from the session ID, so that every server can check them without storing them. */
import { secretBytesEqual } from '@quorate/protocol/platform/secrets-equal'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'

export interface SessionPasswords {
  /** Whether only the client of a session can know a password that is accepted for it. */
  readonly areSecret: boolean
  /** False while other members may have issued passwords that this server cannot check yet. Default true. */
  readonly areAllKnown?: boolean
  /** The 16 bytes that a client is given each time it connects. */
  issue(id: SessionId): Uint8Array
  accepts(id: SessionId, password: Uint8Array): boolean
}

/** Apache ZooKeeper's passwords, which anyone can compute. */
export const computedPasswords: SessionPasswords = {
  areSecret: false,
  issue: sessionPassword,
  accepts: (id, password) => secretBytesEqual(password, sessionPassword(id)),
}
