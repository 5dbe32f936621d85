/**
 * Follows the access rules in a tree, checks the passwords of users, and keeps the identities of open connections in line with the rules.
 * In a partitioned ensemble, the root group's replica does this for the gateway.
 *
 * 1. The policy changes between two transactions, so an event is judged by the rules that precede its change.
 * 2. A check costs the one hash that the client's scheme needs anyway.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { type Identity, identityName, superIdentity, userScheme } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import { type AccessPolicy, namesIn, noPolicy } from './access-policy.ts'
import type { Password } from './access-rules.ts'
import type { AccessState } from './access-state.ts'
import type { LoginDelays } from './login-delays.ts'
import type { LoginAttempt } from './login-throttle.ts'
import { isAccessPath, isForgottenPath, readAccessPolicy, readForgotten } from './stored-access.ts'

interface LoginHost extends Pick<
  AuthorityHost,
  'nowMs' | 'wallMs' | 'drop' | 'report' | 'requestTurnEnd'
> {
  readonly tree: Tree
  readonly loginDelays: LoginDelays
  connections(): Iterable<ClientConnection>
}

/** The connections that are checked in one event-loop iteration. */
const reviewCountMax = 256

/** Judges a `digest` identity. Undefined unless its name is the administrator's or a user's, because no other has a wrong password. */
export function digestAttempt(
  id: string,
  policy: AccessPolicy,
  superDigest: string | undefined,
  wallMs: number,
): (Omit<LoginAttempt, 'address'> & { readonly isSuper: boolean }) | undefined {
  const name = identityName({ scheme: 'digest', id })
  const isUser = policy.passwordsOf(name, wallMs) !== undefined
  if (!isUser && superDigest?.startsWith(`${name}:`) !== true) return undefined
  const isSuper = superDigest !== undefined && secretTextsEqual(id, superDigest)
  const isWrong = !isSuper && (!isUser || policy.digestLogin(id, wallMs) === undefined)
  return { name, guess: id, isSuper, isWrong }
}

export class Logins {
  readonly state: AccessState
  readonly stop: () => void
  readonly #host: LoginHost
  readonly #options: ReplicaOptions
  #isChanged = true
  #isForgottenChanged = true
  #unreviewed: ClientConnection[] = []
  /** When the next password ends. */
  #reviewAtMs = Infinity

  constructor(host: LoginHost, options: ReplicaOptions, state: AccessState) {
    this.#host = host
    this.#options = options
    this.state = state
    state.usesKerberos = options.sasl?.usesKerberos === true
    this.stop = host.tree.observePaths((bytes, start, end) => {
      if (isAccessPath(bytes, start, end)) this.#isChanged = true
      else if (isForgottenPath(bytes, start, end)) this.#isForgottenChanged = true
    })
  }

  get policy(): AccessPolicy {
    return this.state.policy
  }

  /** Call it after each transaction, and before a term is served. */
  applied(): void {
    if (this.#isForgottenChanged) this.#readForgotten()
    if (!this.#isChanged) return
    this.#isChanged = false
    const { policy, error } = readAccessPolicy(this.#host.tree, this.#options)
    const { mode, users, grants } = policy.rules
    const isNew = policy.zxid !== this.policy.zxid
    this.state.policy = policy
    this.state.isKnown = true
    if (mode === 'off') this.state.recordingSinceMs = undefined
    else this.state.recordingSinceMs ??= this.#host.wallMs
    if (error !== undefined)
      this.#host.report({ level: 'error', code: 'ACCESS_UNREADABLE', message: error.message })
    else if (isNew) {
      const message = `This server now uses another set of users and grants, in the mode ${mode}.`
      const fields = { mode, users: users.length, grants: grants.length }
      this.#host.report({ level: 'info', code: 'ACCESS_CHANGED', message, fields })
    }
    if (isNew || policy !== noPolicy) this.#reviewAll()
  }

  ticked(): void {
    if (this.#host.wallMs >= this.#reviewAtMs) this.#reviewAll()
    else if (this.#unreviewed.length > 0) this.#host.requestTurnEnd()
    this.state.lastLogins.forgetEnded(this.#host.tree)
  }

  turnEnded(): void {
    if (this.#unreviewed.length > 0)
      for (const connection of this.#unreviewed.splice(-reviewCountMax)) this.#review(connection)
    if (this.#unreviewed.length > 0) this.#host.requestTurnEnd()
    else this.state.reviewedZxid = this.policy.zxid
  }

  /** The connection has identities that were checked under earlier rules. */
  adopted(connection: ClientConnection): void {
    if (
      !connection.identities.some(({ scheme }) => scheme === userScheme) &&
      this.policy === noPolicy
    )
      return
    this.#unreviewed.push(connection)
    this.#host.requestTurnEnd()
  }

  /**
   * Compatibility: another password for the administrator's name gives an ordinary identity, as in Apache ZooKeeper, but is throttled.
   * @returns Ok, AuthFailed, or ThrottledOp if the login has to be parked
   */
  digestLogin(connection: ClientConnection, id: string): number {
    const { wallMs, loginDelays } = this.#host
    const attempt = digestAttempt(id, this.policy, this.#options.superDigest, wallMs)
    const identities = attempt?.isSuper
      ? [superIdentity, { scheme: 'digest', id }]
      : this.policy.digestLogin(id, wallMs)
    // An application may have used that name for its own ACLs before it met Quorate, so only its first login is reported.
    const isOrdinary =
      identities !== undefined && attempt && loginDelays.isRepeat(connection, attempt)
    if (attempt !== undefined && !isOrdinary && connection.link.isInProcess !== true) {
      if (!loginDelays.admits(connection, attempt)) return ErrorCode.ThrottledOp
      if (attempt.isWrong) this.failed(connection, 'digest', attempt.name)
      if (attempt.isWrong && identities !== undefined) {
        const message = `A client used the administrator's name with another password. It continues without the administrator's rights.`
        const fields = connection.logFields
        this.#host.report({ level: 'warn', code: 'AUTH_FAILED', message, fields })
      }
    }
    return identities?.every((it) => connection.addIdentity(it)) === true
      ? ErrorCode.Ok
      : ErrorCode.AuthFailed
  }

  /** Undefined if the name is not a user's. */
  passwordsOf(name: string): readonly Password[] | undefined {
    return this.policy.passwordsOf(name, this.#host.wallMs)
  }

  /** @param proven the identities of a login that was correct, but refused */
  failed(
    connection: ClientConnection,
    scheme: string,
    name: string | undefined,
    proven: readonly Identity[] = [],
  ): void {
    // If the session's last server is down, this is the only way to learn that it is a revoked client's.
    if (this.isRevoked(proven)) this.state.lastLogins.remember(connection, proven)
    else if (name !== undefined && this.passwordsOf(name)?.length === 0)
      this.state.lastLogins.remember(connection, [{ scheme: userScheme, id: `${name}:` }])
    const ip = connection.remoteAddress
    const session = formatSessionId(connection.sessionId)
    this.state.loginFailed({ scheme, ip, session, name }, this.#options.audit)
  }

  isRevoked(identities: readonly Identity[]): boolean {
    return this.policy.revokedAmong(identities, this.#host.wallMs).length > 0
  }

  /** Closes the connection if it has a revoked identity. @returns whether it has done so */
  dropIfRevoked(connection: ClientConnection): boolean {
    const subjects = this.policy.revokedAmong(connection.identities, this.#host.wallMs)
    if (subjects.length > 0) this.#drop(connection, subjects)
    return subjects.length > 0
  }

  #readForgotten(): void {
    this.#isForgottenChanged = false
    Object.assign(this.state, readForgotten(this.#host.tree))
    if (this.state.forgotten !== 'unreadable') return
    const message =
      'Cannot read the list of forgotten paths, so all earlier values are hidden. Upgrade this server.'
    this.#host.report({ level: 'error', code: 'FORGOTTEN_UNREADABLE', message })
  }

  #reviewAll(): void {
    const ends = this.policy.rules.users.flatMap(({ passwords }) =>
      passwords.map(({ untilMs = 0 }) => untilMs),
    )
    this.#reviewAtMs = Math.min(...ends.filter((atMs) => atMs > this.#host.wallMs))
    this.#unreviewed = [...this.#host.connections()]
    this.#host.requestTurnEnd()
  }

  /** A client that logged in before its user was added, or before a rotation, gets the identities that it would get now. */
  #review(connection: ClientConnection): void {
    if (connection.isClosed || connection.isSuper) return
    const { policy } = this
    const { identities } = connection
    const { wallMs } = this.#host
    const ended = policy.endedLogins(identities, wallMs, this.state.usesKerberos)
    if (ended.length > 0) return this.#drop(connection, ended)
    const users = namesIn(identities, userScheme)
    for (const name of namesIn(identities, 'digest')) {
      const gained = users.has(name)
        ? policy.digestsOf(name)
        : policy.lateLogin(name, identities, wallMs)!
      for (const identity of gained) connection.addIdentity(identity)
    }
  }

  #drop(connection: ClientConnection, subjects: readonly string[]): void {
    assertInvariant(!connection.isSuper, 'nothing revokes a superuser')
    const reason = `The identity ${JSON.stringify(subjects[0])} has been revoked, or its password is no longer valid`
    this.#host.drop(connection, 'ACCESS_REVOKED', reason)
  }
}
