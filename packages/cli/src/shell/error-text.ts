/** Formats server errors as zkCli prints them. */
import { ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client'
import { printableText } from '@quorate/log/tools/printable-text'
import { CommandError } from './command-error.ts'

type Texts = Readonly<Partial<Record<ZooKeeperErrorCode, string>>>

/** The path is appended to these texts. */
const textsWithPath: Texts = {
  NoNode: 'Node does not exist: ',
  NoChildrenForEphemerals: 'Ephemerals cannot have children: ',
  NodeExists: 'Node already exists: ',
  NotEmpty: 'Node not empty: ',
  NotReadOnly: 'Not a read-only call: ',
  InvalidACL: 'Acl is not valid : ',
  NoAuth: 'Insufficient permission : ',
  BadArguments: 'Arguments are not valid : ',
  BadVersion: 'version No is not valid : ',
  QuotaExceeded: 'Quota has exceeded : ',
}

const textsWithoutPath: Texts = {
  ReconfigInProgress:
    'Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)',
  NewConfigNoQuorum:
    'No quorum of new config is connected and up-to-date with the leader of last committed config - try invoking reconfiguration after new servers are connected and synced',
}

/** Names of codes in Java's messages, where they are not the code itself. */
const javaNames: Texts = {
  ApiError: 'APIError',
  NotEmpty: 'Directory not empty',
  SessionExpired: 'Session expired',
  InvalidCallback: 'Invalid callback',
  SessionMoved: 'Session moved',
  NotReadOnly: 'Not a read-only call',
  EphemeralOnLocalSession: 'Ephemeral node on local session',
  NoWatcher: 'No such watcher',
  ReconfigDisabled: 'Reconfig is disabled',
  SessionClosedRequireSaslAuth: 'Session closed because client failed to authenticate',
  QuotaExceeded: 'Quota has exceeded',
  ThrottledOp: 'Op throttled due to high load',
}

/** Codes that only Quorate's client has, so zkCli has no text for them. */
const ownCodes: ReadonlySet<ZooKeeperErrorCode> = new Set<ZooKeeperErrorCode>([
  'Aborted',
  'Closed',
  'InvalidValue',
  'OperationTimeout',
  'Overloaded',
  'ReplyTooLarge',
  'RequestTooLarge',
])

export function errorText(error: unknown): string {
  if (error instanceof CommandError) return error.message
  if (!(error instanceof ZooKeeperError)) return String(error)
  // The client raised this error without contacting a server, for example for an invalid connect string.
  if (error.code === 'BadArguments' && error.op === undefined) return error.message
  const login = loginFailureOf(error)
  if (login !== undefined) return `${keeperErrorText(error)}\n${printableText(login.message)}`
  const withPath = textsWithPath[error.code]
  const path = pathOf(error)
  if (withPath !== undefined && path !== undefined) return withPath + path
  return textsWithoutPath[error.code] ?? keeperErrorText(error)
}

/** The failed SASL login behind this error, if there is one. */
export function loginFailureOf(error: unknown): ZooKeeperError | undefined {
  if (!(error instanceof ZooKeeperError) || error.code !== 'AuthFailed') return undefined
  return error.op === 'sasl' ? error : loginFailureOf(error.cause)
}

/** KeeperException's own message. */
export function keeperErrorText(error: ZooKeeperError): string {
  if (ownCodes.has(error.code)) return error.message
  const name = javaNames[error.code] ?? error.code
  const path = pathOf(error) ?? ''
  return `KeeperErrorCode = ${name}${path === '' ? '' : ` for ${path}`}`
}

/** The Java client reports an empty path for a reconfiguration. */
function pathOf({ op, path }: ZooKeeperError): string | undefined {
  return op === 'reconfig' ? '' : path
}
