/** The client's error class and its messages. */
import { errorName, type ErrorName } from '@quorate/protocol/client/error-code'
import { recogniseCopies } from '@quorate/protocol/platform/coded-error'

/** The error codes that the client produces itself. No server sends them. */
export type ClientErrorName =
  /** The call's signal was aborted. */
  | 'Aborted'
  /** The client was closed. */
  | 'Closed'
  /**
   * A change stream cannot resume: the changes after its cursor are no longer retained, they were made before the client was granted
   * access, or the ensemble was restored. Open a new stream with the option `initial` and no cursor.
   */
  | 'CursorExpired'
  /** The cursor is from another ensemble, or a restore or recovery undid its changes. Proceed as for `CursorExpired`. */
  | 'CursorForeign'
  /** The text is not a cursor, or the cursor does not cover the requested nodes. */
  | 'CursorInvalid'
  /** The codec could not encode or decode a value. */
  | 'InvalidValue'
  /** The pending calls have reached `pendingMax` or `pendingBytesMax`, or the server has too many change streams. */
  | 'Overloaded'
  /** The reply is larger than `replyBytesMax`. */
  | 'ReplyTooLarge'
  /** The request is larger than `requestBytesMax` and was not sent. */
  | 'RequestTooLarge'

/** The `code` of a {@link ZooKeeperError}: an error of the ZooKeeper protocol, or one of the client. */
export type ZooKeeperErrorCode = Exclude<ErrorName, 'Ok'> | ClientErrorName

/** The details of a {@link ZooKeeperError}. */
export interface ZooKeeperErrorOptions {
  readonly path?: string | undefined
  /** The operation's name in the protocol, such as `create` or `getData`. */
  readonly op?: string | undefined
  /** Whether the call may have been applied. Default: `'no'`. */
  readonly applied?: 'no' | 'unknown'
  /** The zero-based index of the failed operation in a transaction. */
  readonly index?: number | undefined
  /** Replaces the default message of the code. */
  readonly message?: string | undefined
  readonly cause?: unknown
}

/** The error of every failed call. Match on `code`, not on the message. Before you retry a write, check `retryable` and `applied`. */
export class ZooKeeperError extends Error {
  override readonly name = 'ZooKeeperError'
  /** The stable name of the error, such as `'NoNode'`. */
  readonly code: ZooKeeperErrorCode
  /** The path that the caller passed, if any. */
  readonly path: string | undefined
  /** The operation's name in the protocol, such as `create` or `getData`. */
  readonly op: string | undefined
  /** Whether the same call may succeed later. A retry is safe only if {@link applied} is `'no'` or the call is idempotent. */
  readonly retryable: boolean
  /**
   * `'no'` if nothing was changed. `'unknown'` if the reply was lost and the change may have been applied, or if only part of a multi-step
   * call was applied.
   */
  readonly applied: 'no' | 'unknown'
  /** The zero-based index of the failed operation in a transaction. */
  readonly index: number | undefined

  constructor(code: ZooKeeperErrorCode, options: ZooKeeperErrorOptions = {}) {
    super(
      `${code}: ${sentence(code, options)}`,
      options.cause === undefined ? {} : { cause: options.cause },
    )
    this.code = code
    this.path = options.path
    this.op = options.op
    this.retryable = retryableCodes.has(code)
    this.applied = options.applied ?? 'no'
    this.index = options.index
  }

  static {
    recogniseCopies(this, 'ZooKeeperError')
  }
}

/** Maps a server's error number to its code. An unknown number becomes SystemError. */
export function errorCodeOf(err: number): Exclude<ErrorName, 'Ok'> {
  const name = errorName(err)
  return name === undefined || name === 'Ok' ? 'SystemError' : name
}

/** Wraps the failure of a read that checked on a write whose reply was lost. The write's outcome is still unknown. */
export function inDoubt(
  error: unknown,
  { op, path }: { readonly op: string; readonly path: string },
): unknown {
  if (!(error instanceof ZooKeeperError)) return error
  return new ZooKeeperError(error.code, { op, path, applied: 'unknown', cause: error })
}

/** Wraps the failure of a partly applied multi-step call. @param done the start of the message, which says what was applied */
export function partlyDone(error: ZooKeeperError, done: string): ZooKeeperError {
  const { code, op, path, index, cause } = error
  const message = `${done}: ${sentence(code, { path, cause })}`
  return new ZooKeeperError(code, { op, path, index, message, applied: 'unknown', cause: error })
}

/** Whether the server lacks the operation. */
export function isUnimplemented(error: unknown): boolean {
  return error instanceof ZooKeeperError && error.code === 'Unimplemented'
}

const retryableCodes: ReadonlySet<ZooKeeperErrorCode> = new Set<ZooKeeperErrorCode>([
  'ConnectionLoss',
  'NewConfigNoQuorum',
  'OperationTimeout',
  'Overloaded',
  'ReconfigInProgress',
  'RequestTimeout',
  'SessionMoved',
  'ThrottledOp',
])

/** `%` stands for the path, or for "the node" where there is none. */
const sentences: Readonly<Record<ZooKeeperErrorCode, string>> = {
  Aborted: 'The call on % was aborted by its signal.',
  ApiError: 'The server rejected the call on %.',
  AuthFailed:
    'The server rejected the credentials. Check the scheme and secret passed to addAuth, or the sasl option.',
  BadArguments: 'Invalid arguments for the call on %. Check the path, the options and their types.',
  BadVersion: 'Version mismatch on %. Read the node again before retrying.',
  Closed: 'The client is closed. Create a new ZooKeeper client to continue.',
  ConnectionLoss: 'The connection was lost before the call on % received a reply.',
  CursorExpired:
    'The changes of % after this cursor are no longer retained, or the ensemble was restored. Start again without a cursor, with an initial listing.',
  CursorForeign:
    'The cursor for % is from another ensemble, or names changes that were undone. Check the servers, or start again without a cursor, with an initial listing.',
  CursorInvalid:
    'The cursor is not valid for %. Use it with the same path and options as the call that returned it.',
  DataInconsistency: 'The server found inconsistent data while processing %.',
  EphemeralOnLocalSession:
    'Cannot create % as an ephemeral node in a local session. Set localSessionsUpgradingEnabled=true on the server.',
  InvalidACL:
    'The ACL for % is empty, has an unknown scheme or an invalid ID, or uses the auth scheme before addAuth.',
  InvalidCallback: 'The client library used an invalid callback.',
  InvalidValue: 'The codec cannot convert the value of %.',
  MarshallingError: 'The request or reply for % could not be decoded.',
  NewConfigNoQuorum:
    'The new configuration has no quorum that is connected and in sync with the leader. Start its servers, then retry.',
  NoAuth:
    'Permission denied on %. Compare its ACL (getAcl) with the identities of this connection (whoAmI).',
  NoChildrenForEphemerals:
    'The parent of % is ephemeral, and ephemeral nodes cannot have children.',
  NoNode: '% does not exist.',
  NoWatcher: 'This connection has no such watch on %.',
  NodeExists: '% already exists.',
  NotEmpty: '% has children. Delete them first, or use the recursive option.',
  NotReadOnly: 'Cannot change %, because the server is in read-only mode.',
  OperationTimeout: 'The call on % received no reply before its deadline.',
  Overloaded:
    'Too many calls are pending (pendingMax, pendingBytesMax). Await some of them, or drained(), before making more.',
  QuotaExceeded: 'The change to % would exceed its quota.',
  ReconfigDisabled: 'Reconfiguration is disabled. Set reconfigEnabled=true on the servers.',
  ReconfigInProgress: 'Another reconfiguration is in progress. Retry when it has finished.',
  ReplyTooLarge:
    'The reply for % is larger than replyBytesMax. Raise that option, or read less in one call.',
  RequestTimeout: 'The request for % timed out.',
  RequestTooLarge:
    "The request for % is larger than requestBytesMax. Send less data, or raise that option and the server's jute.maxbuffer.",
  RuntimeInconsistency: 'The server found an inconsistent state while processing %.',
  SessionClosedRequireSaslAuth:
    'The server requires authentication. Use the sasl option or addAuth.',
  SessionExpired:
    'The session has expired, and its ephemeral nodes and watches are gone. Try again in the new session, or create a new client if this one stays expired.',
  SessionMoved: 'The session has moved to another server.',
  SystemError: 'The server failed while processing %. It may be short of memory: check its log.',
  ThrottledOp: 'The server is overloaded and did not run the call on %. Retry later.',
  Unimplemented: 'The server does not support this operation, or it is disabled.',
  UnknownSession: 'The server does not know this session.',
}

function sentence(code: ZooKeeperErrorCode, options: ZooKeeperErrorOptions): string {
  // Use a replacer function, because a path may contain patterns such as `$&`, which a replacement string would expand.
  const subject = (_: string, at: number): string =>
    options.path ?? (at === 0 ? 'The node' : 'the node')
  const text = (options.message ?? sentences[code].replace('%', subject)) + why(options)
  const position =
    options.index === undefined ? '' : ` (operation ${options.index + 1} of the transaction)`
  const doubt =
    options.applied === 'unknown'
      ? ' The change may have been applied. Read the node before retrying.'
      : ''
  const hint =
    code === 'BadArguments' && options.index !== undefined
      ? ' On a partitioned ensemble, all paths of a transaction must be in one unit.'
      : ''
  return `${text}${position}${hint}${doubt}`
}

/** Many logs show only the message, so the cause is appended to the code's default message. */
function why({ cause, message }: ZooKeeperErrorOptions): string {
  if (message !== undefined || !(cause instanceof Error)) return ''
  const text = messageOf(cause)
  return text === '' ? '' : ` Cause: ${text.replace(/\.$/, '')}.`
}

/** For a host with several addresses, Node reports an AggregateError that has no message of its own. */
export function messageOf(error: Error): string {
  if (error.message !== '' || !(error instanceof AggregateError)) return error.message
  return error.errors.map((one) => (one instanceof Error ? one.message : String(one))).join(', ')
}

export function hasCode(error: unknown, code: ZooKeeperErrorCode): error is ZooKeeperError {
  return error instanceof ZooKeeperError && error.code === code
}

/** Resolves with undefined if the call fails with one of these codes. */
export function unless<T>(
  call: Promise<T>,
  ...codes: ZooKeeperErrorCode[]
): Promise<T | undefined> {
  return call.catch((error: unknown) => {
    if (codes.some((code) => hasCode(error, code))) return undefined
    throw error
  })
}
