/** The client session of a command. */
import { addAbortListener } from 'node:events'
import { type Acl, ZooKeeper, type ZooKeeperOptions } from '@quorate/client'
import { parseConnectString } from '@quorate/client/connection/connect-string'
import { reasonOf } from '@quorate/data-tools/reporting'
import { durationOr, timeoutText } from '../arguments/duration.ts'
import type { Given, TextOption, Values } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import type { Messages } from '../terminal/messages.ts'
import { aclOf, type AclValues } from './acl-option.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  securityOptions,
  type SecurityOptions,
  serverOption,
} from './connection-flags.ts'
import { loadConnectionSecurity } from './connection-security.ts'
import {
  causeWithCode,
  clientSecurityOf,
  currentDigest,
  denialAdvice,
  failedLoginText,
  rejectedDigestText,
} from './login.ts'
import type { ConnectionSecurity } from './security-options.ts'

export type Client = ZooKeeper<'bytes'>

export type SessionOptions = SecurityOptions & {
  readonly server: TextOption
  readonly timeout: TextOption & {
    readonly default: string
    readonly read: ReturnType<typeof whole>
  }
}

export const sessionOptions: SessionOptions = {
  server: serverOption(),
  timeout: {
    value: 'DURATION',
    read: durationOr(whole()),
    default: '30s',
    help: 'the longest wait for a reply; a bare number means milliseconds',
  },
  ...securityOptions(),
}

export interface SessionArguments {
  readonly servers: string
  /** Empty if there is none. */
  readonly chroot: string
  readonly timeoutMs: number
  readonly flags: ConnectionFlags
  /** The result of `flags`, if the caller has it. A password file may be a pipe, which can be read only once. */
  readonly loaded?: ConnectionSecurity
  /** From `--acl`. */
  readonly defaultAcl?: readonly Acl[]
  /** Closes the client at once, even if it is still connecting. */
  readonly signal?: AbortSignal | undefined
}

/** @throws Error that says which argument is wrong */
export function sessionArgumentsOf(
  values: Values<SessionOptions> & AclValues,
  given: Given,
): SessionArguments {
  const { server: servers = 'localhost:2181', timeout: timeoutMs } = values
  const { chroot } = parseConnectString(servers)
  const flags = connectionFlagsOf(values, given)
  const defaultAcl = aclOf(values)
  return { servers, chroot, timeoutMs, flags, ...(defaultAcl && { defaultAcl }) }
}

/**
 * Opens a session for `work`, and closes it afterwards. An error that a NoAuth has caused gets a sentence about the login.
 * @throws DataToolError SERVER_UNREACHABLE or LOGIN_FAILED; ConnectionOptionError
 */
export async function withSession<Result>(
  { servers, timeoutMs, flags, loaded, defaultAcl, signal }: SessionArguments,
  { warn }: Messages,
  work: (zk: Client, credentials: ConnectionSecurity) => Promise<Result>,
  options: Omit<ZooKeeperOptions<'bytes'>, 'codec'> = {},
): Promise<Result> {
  const credentials = loaded ?? (await loadConnectionSecurity(flags, process.env, warn))
  const security = clientSecurityOf(credentials)
  const limits = { deadlineMs: timeoutMs, requestBytesMax: 2 ** 31 - 1, replyBytesMax: 2 ** 31 - 1 }
  const acl = defaultAcl && { defaultAcl }
  const zk = new ZooKeeper(servers, {
    onExpired: 'end',
    ...security,
    ...limits,
    ...acl,
    ...options,
    codec: 'bytes',
  })
  using _ = signal && addAbortListener(signal, () => void zk.close({ deadlineMs: 0 }))
  try {
    await openSession(zk, { servers, timeoutMs, signal }, credentials, warn)
    return await work(zk, credentials)
  } catch (error) {
    const denial = causeWithCode(error, 'NoAuth')
    // The refusal of a history already says how to log in, but not that a given password may be wrong.
    const isExplained = denial?.cause === 'needsLogin' && credentials.digest === undefined
    if (error instanceof Error && denial !== undefined && !isExplained)
      error.message += ` ${denialAdvice(credentials)}`
    throw error
  } finally {
    await zk.close({ deadlineMs: zk.sessionId === undefined ? 0 : timeoutMs })
  }
}

export function hasLogin({ digest, sasl, tls }: ConnectionSecurity): boolean {
  return (digest ?? sasl ?? tls?.cert) !== undefined
}

type Target = Pick<SessionArguments, 'servers' | 'timeoutMs' | 'signal'>

/** Waits for servers that are down, but not for those that all refuse the TLS settings. */
async function openSession(
  zk: Client,
  target: Target,
  credentials: ConnectionSecurity,
  warn: Messages['warn'],
): Promise<void> {
  const { servers } = target
  const { digest, tls } = credentials
  let isWaiting = true
  let refusal: string | undefined
  const explain = async ({ message }: Error): Promise<void> => {
    const { diagnoseTls, isLasting } = await import('./tls-diagnosis.ts')
    const addresses = parseConnectString(servers).servers
    const findings = await diagnoseTls(addresses, tls)
    if (!isWaiting || zk.sessionId !== undefined) return
    // A dns-srv:// string lists no address to diagnose.
    if (addresses.length === 0 || findings.filter(isLasting).length < addresses.length)
      return warn(findings[0] ?? message.replace(/^ConnectionLoss: /, ''))
    refusal = findings[0]
    await zk.close({ deadlineMs: 0 })
  }
  zk.on('unreachable', (error) => {
    if (error.code === 'ConnectionLoss') void explain(error)
    else warn(failedLoginText(error, credentials))
  })
  try {
    if (digest !== undefined) await zk.addAuth('digest', () => currentDigest(credentials)!)
    await zk.sync()
  } catch (cause) {
    isWaiting = false
    target.signal?.throwIfAborted()
    if (refusal !== undefined) throw unreachable(servers, refusal, cause)
    throw await sessionFailure(zk, target, credentials, cause)
  }
}

function unreachable(servers: string, reason: string, cause: unknown): DataToolError {
  const message = `Cannot open a session on ${servers}: ${reason}`
  return new DataToolError('SERVER_UNREACHABLE', message, cause)
}

async function sessionFailure(
  zk: Client,
  { servers, timeoutMs }: Target,
  { digest, sasl, tls }: ConnectionSecurity,
  cause: unknown,
): Promise<DataToolError> {
  const refused = causeWithCode(cause, 'AuthFailed')
  if (refused !== undefined && digest !== undefined && sasl === undefined)
    return new DataToolError('LOGIN_FAILED', rejectedDigestText(digest), cause)
  if (refused !== undefined)
    return new DataToolError('LOGIN_FAILED', `Cannot log in: ${reasonOf(refused)}.`, cause)
  if (causeWithCode(cause, 'SessionClosedRequireSaslAuth')) {
    const message = `${servers} requires a login. Pass --sasl-user, --kerberos or the kind of login that it enforces.`
    return new DataToolError('LOGIN_FAILED', message, cause)
  }
  const { diagnoseTls } = await import('./tls-diagnosis.ts')
  const [finding] =
    zk.sessionId === undefined ? await diagnoseTls(parseConnectString(servers).servers, tls) : []
  // The client's sentence is about a call that the user did not make.
  const reason = reasonOf(cause).replace(
    /^OperationTimeout: [^.]*/,
    `no server answered within ${timeoutText(timeoutMs)}. Check the address and the port`,
  )
  return unreachable(servers, finding ?? `${reason}.`, cause)
}
