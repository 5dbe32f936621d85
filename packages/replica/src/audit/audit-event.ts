/** The events of the audit log. Names and values are those of Apache ZooKeeper. */

export type AuditOperation =
  | 'create'
  | 'delete'
  | 'setData'
  | 'setAcl'
  | 'multiOperation'
  | 'reconfig'
  | 'ephemeralZNodeDeletionOnSessionCloseOrExpire'
  /** Only Quorate has it, and only for failures. */
  | 'login'

/** Clients choose most of this text, and it is not escaped. It contains no password and no digest. */
export interface AuditEvent {
  readonly session: string
  /** The client's user names and address. Absent if the server acted on its own. */
  readonly users?: readonly { readonly scheme: string; readonly name: string }[]
  readonly ip?: string
  readonly operation: AuditOperation
  readonly znode?: string | undefined
  readonly znodeType?: string | undefined
  readonly acl?: string | undefined
  /** For `login`: `digest`, `sasl`, `http`, `peer` or `join`. */
  readonly scheme?: string | undefined
  /** `invoked`: the server stopped serving before it learned the outcome. */
  readonly result: 'success' | 'failure' | 'invoked'
}

/** Receives the events of one request or transaction, and is called before the reply to a write is sent. It must not throw. */
export type AuditSink = (events: readonly AuditEvent[]) => void
