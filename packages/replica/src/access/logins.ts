/**
 * Follows the access rules in a tree, checks the passwords of users, and keeps the identities of open connections in line with the rules.
 * In a partitioned ensemble, the root group's replica does this for the gateway.
 *
 * 1. The policy changes between two transactions, so an event is judged by the rules that precede its change.
 * 2. A check costs the one hash that the client's scheme needs anyway.
 */
import { ErrorCode } from '@quorate/protocol'
import type { Tree } from '@quorate/tree'
import { identityName, userScheme } from '@quorate/tree/internal'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import { type AccessPolicy, namesIn, noPolicy } from './access-policy.ts'
import type { Password } from './access-rules.ts'
import type { AccessState } from './access-state.ts'
import { isAccessPath, readAccessPolicy } from './stored-access.ts'

interface LoginHost extends Pick<
  AuthorityHost,
  'nowMs' | 'wallMs' | 'drop' | 'report' | 'requestTurnEnd'
> {
  readonly tree: Tree
  connections(): Iterable<ClientConnection>
}

/** The connections that are checked in one event-loop iteration. */
const reviewCountMax = 256

export class Logins {
  readonly state: AccessState
  readonly stop: () => void
  readonly #host: LoginHost
  readonly #options: ReplicaOptions
  #isChanged = true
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
    })
  }

  get policy(): AccessPolicy {
    return this.state.policy
  }

  /** Call it after each transaction, and before a term is served. */
  applied(): void {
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

  /** @returns Ok, AuthFailed, or ThrottledOp if the password has not been looked at */
  digestLogin(connection: ClientConnection, id: string): number {
    const name = identityName({ scheme: 'digest', id })
    if (this.passwordsFor(connection, name) === 'throttled') return ErrorCode.ThrottledOp
    const identities = this.policy.digestLogin(id, this.#host.wallMs)
    if (identities === undefined) this.failed(connection, name, id)
    return identities?.every((it) => connection.addIdentity(it)) === true
      ? ErrorCode.Ok
      : ErrorCode.AuthFailed
  }

  /** The passwords against which this attempt is checked. Undefined if the name is not a user's. */
  passwordsFor(
    { remoteAddress }: ClientConnection,
    name: string,
  ): readonly Password[] | 'throttled' | undefined {
    const { nowMs, wallMs } = this.#host
    const passwords = this.policy.passwordsOf(name, wallMs)
    return (
      passwords &&
      (this.state.throttle.admits(remoteAddress, name, nowMs) ? passwords : 'throttled')
    )
  }

  failed({ remoteAddress }: ClientConnection, name: string, guess?: string): void {
    this.state.failedLoginCount++
    this.state.throttle.failed(remoteAddress, name, this.#host.nowMs, guess)
  }

  isRevoked(scheme: string, id: string): boolean {
    return this.policy.revokedAmong([{ scheme, id }], this.#host.wallMs).length > 0
  }

  /** Closes the connection if it has a revoked identity. @returns whether it has done so */
  dropIfRevoked(connection: ClientConnection): boolean {
    const subjects = this.policy.revokedAmong(connection.identities, this.#host.wallMs)
    if (subjects.length > 0) this.#drop(connection, subjects)
    return subjects.length > 0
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
    const reason = `The identity ${JSON.stringify(subjects[0])} has been revoked, or its password is no longer valid`
    this.#host.drop(connection, 'ACCESS_REVOKED', reason)
  }
}
