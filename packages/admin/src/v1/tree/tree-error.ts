/** Turns the client's errors into HTTP errors. */
import { ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client'
import { signInAdvice } from '../../access/login-advice.ts'
import { HttpError } from '../../http-error.ts'
import { type TreeErrorCode, treeErrorStatuses } from '../contract/errors.ts'

export function treeError(
  code: TreeErrorCode,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
  consoleMessage?: string,
): HttpError {
  const retry = code === 'BUSY' || code === 'UNAVAILABLE' ? { retryAfterSeconds: 1 } : {}
  return new HttpError(treeErrorStatuses[code], code, message, {
    details,
    consoleMessage,
    ...retry,
  })
}

/** The code, and a message where the client's own refers to its options. `%` stands for the path. */
type Translation = readonly [TreeErrorCode, string?]

const unavailable: Translation = [
  'UNAVAILABLE',
  'This server did not answer the request. Retry, or use another server.',
]

const translations: Partial<Record<ZooKeeperErrorCode, Translation>> = {
  Aborted: unavailable,
  AuthFailed: ['AUTHENTICATION_FAILED', 'The server rejected the credentials.'],
  BadArguments: ['BAD_ARGUMENTS'],
  BadVersion: ['BAD_VERSION'],
  Closed: unavailable,
  ConnectionLoss: unavailable,
  CursorExpired: [
    'CURSOR_EXPIRED',
    'The changes of % at this cursor are no longer retained or were made before your grant, or the ensemble was restored. Start again without a cursor.',
  ],
  CursorForeign: [
    'CURSOR_FOREIGN',
    'The cursor for % comes from another ensemble, or names changes that were undone. Start again without a cursor.',
  ],
  CursorInvalid: [
    'CURSOR_INVALID',
    'The cursor is malformed, or does not cover %. Pass it unchanged, with the parameters of the request that returned it.',
  ],
  InvalidACL: [
    'INVALID_ACL',
    'The ACL for % has an unknown scheme or an invalid ID, or uses the auth scheme without a login.',
  ],
  NoAuth: ['NO_AUTH', 'Permission denied on %.'],
  NoChildrenForEphemerals: ['NO_CHILDREN_FOR_EPHEMERALS'],
  NodeExists: ['NODE_EXISTS'],
  NoNode: ['NO_NODE'],
  NotEmpty: ['NOT_EMPTY'],
  NotReadOnly: ['UNAVAILABLE'],
  OperationTimeout: unavailable,
  Overloaded: ['BUSY', 'This user has too many requests in flight. Retry later.'],
  QuotaExceeded: ['QUOTA_EXCEEDED'],
  ReplyTooLarge: ['TOO_LARGE', 'The list of the children of % exceeds 128 MiB.'],
  RequestTimeout: unavailable,
  RequestTooLarge: ['TOO_LARGE', 'The request for % exceeds jute.maxbuffer. Send less data.'],
  SessionExpired: unavailable,
  SystemError: ['UNAVAILABLE'],
  ThrottledOp: ['BUSY'],
  Unimplemented: ['UNIMPLEMENTED'],
}

const outdatedCursor = 'The older changes of % are no longer available. Reload the page.'

/** Where the message names an option or a parameter. `%` stands for the path. */
const consoleTemplates: Partial<Record<ZooKeeperErrorCode, string>> = {
  BadArguments: 'The server rejected the request for % as invalid.',
  CursorExpired: outdatedCursor,
  CursorForeign: outdatedCursor,
  CursorInvalid: outdatedCursor,
  NoNode: '% does not exist.',
  NotEmpty: '% has children now. Review them, and delete it again.',
}

/** Returns any other error unchanged. */
export function translateError(error: unknown): unknown {
  if (!(error instanceof ZooKeeperError)) return error
  const translation = translations[error.code]
  if (translation === undefined) return error
  const [code, template] = translation
  const { path, applied } = error
  if (code === 'UNAVAILABLE' && applied === 'unknown') {
    const message = 'The change may or may not have been applied. Read the node before retrying.'
    return treeError('OUTCOME_UNKNOWN', message, { path })
  }
  const own = error.message.slice(`${error.code}: `.length)
  const isOwnBetter = applied === 'unknown' || error.cause === 'needsLogin'
  const message = isOwnBetter ? own : (filled(template, path) ?? own)
  return treeError(code, message, { path }, consoleMessageOf(error, template))
}

/** Undefined if the client's own message will do. */
function consoleMessageOf(error: ZooKeeperError, template: string | undefined): string | undefined {
  const { code, path, op, applied, cause } = error
  const isOrphan = code === 'NoNode' && op?.startsWith('create') === true
  const own = isOrphan ? 'The parent of % does not exist.' : consoleTemplates[code]
  const text = filled(own ?? template, path)
  if (text === undefined) return undefined
  if (cause === 'needsLogin')
    return `The history of ${path} needs a verified login, and a grant if the ensemble enforces grants. ${signInAdvice}`
  return applied === 'unknown' ? `${text} A part of the change may have been made.` : text
}

function filled(template: string | undefined, path: string | undefined): string | undefined {
  return template?.replace('%', () => path ?? 'the node')
}
