/**
 * The ZooKeeper sessions of HTTP users. Opening and closing a session are transactions, so a session is kept between requests.
 *
 * 1. Two requests share a session only if their password, certificate name and address are all equal.
 * 2. A session that is in use is never closed to make space for another.
 * 3. Streams and their sessions do not count against the limits, so they cannot starve requests. The caller limits their number.
 */
import { hash, randomBytes } from 'node:crypto'
import type { PresentedCredentials } from '../../access/credentials.ts'
import { treeError } from '../tree/tree-error.ts'
import type { UserClient } from './user-client.ts'

export interface SessionLimits {
  readonly sessionsMax: number
  readonly sessionsPerAddressMax: number
  /** Requests in flight in one session. */
  readonly usesMax: number
  readonly idleMs: number
}

export type UseKind = 'request' | 'stream'

const defaultLimits: SessionLimits = {
  sessionsMax: 64,
  sessionsPerAddressMax: 16,
  usesMax: 64,
  idleMs: 300_000,
}
const closeDeadlineMs = 1000

interface PooledSession {
  readonly key: string
  readonly address: string
  readonly zk: UserClient
  readonly authenticated: Promise<void> | undefined
  readonly countByKind: Record<UseKind, number>
  /** Restarts at the end of each use. */
  readonly idleTimer: NodeJS.Timeout
}

/** A reload can make a password the administrator's after a session has logged in with it. */
type PoolUser = PresentedCredentials & { readonly isAdministrator?: boolean }

export class SessionPool<User extends PoolUser = PresentedCredentials> {
  readonly #newClient: (user: User) => UserClient
  readonly #isRevoked: ((user: User) => boolean) | undefined
  readonly #limits: SessionLimits
  /** Keeps passwords out of the keys. A key never leaves the pool, so it needs no HMAC, which costs as much as a read. */
  readonly #salt = randomBytes(16).toString('base64')
  /** The least recently used comes first. */
  readonly #sessionsByKey = new Map<string, PooledSession>()
  #isClosed = false

  constructor(
    newClient: (user: User) => UserClient,
    limits = defaultLimits,
    isRevoked?: (user: User) => boolean,
  ) {
    this.#isRevoked = isRevoked
    this.#newClient = newClient
    this.#limits = limits
  }

  /** Runs `job` in the user's session. @throws HttpError BUSY at a limit */
  async use<T>(
    user: User,
    job: (zk: UserClient) => Promise<T>,
    kind: UseKind = 'request',
  ): Promise<T> {
    const session = this.#acquire(user, kind)
    try {
      await session.authenticated
      return await job(session.zk)
    } finally {
      session.countByKind[kind]--
      if (this.#sessionsByKey.get(session.key) === session) session.idleTimer.refresh()
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#sessionsByKey.values()].map((session) => this.#drop(session)))
  }

  #acquire(user: User, kind: UseKind): PooledSession {
    if (this.#isClosed) throw treeError('UNAVAILABLE', 'The server is stopping.')
    const identity = [user.address, user.certificateName, user.digest, user.isAdministrator]
    const key = hash('sha256', this.#salt + JSON.stringify(identity), 'base64')
    const session = this.#sessionsByKey.get(key) ?? this.#open(key, user)
    const { usesMax } = this.#limits
    if (kind === 'request' && session.countByKind.request >= usesMax)
      throw treeError('BUSY', `This user has ${usesMax} requests in flight. Retry later.`)
    session.countByKind[kind]++
    this.#sessionsByKey.delete(key)
    this.#sessionsByKey.set(key, session)
    return session
  }

  #open(key: string, user: User): PooledSession {
    const { address, digest } = user
    const { sessionsMax, sessionsPerAddressMax, idleMs } = this.#limits
    const counted = [...this.#sessionsByKey.values()].filter((one) => one.countByKind.stream === 0)
    const ofAddress = counted.filter((one) => one.address === address)
    this.#makeSpace(ofAddress, sessionsPerAddressMax, `from ${address}`)
    // Making space for the address may have closed one of them.
    const open = counted.filter((one) => this.#sessionsByKey.has(one.key))
    this.#makeSpace(open, sessionsMax, 'on this server')
    const zk = this.#newClient(user)
    const authenticated = digest === undefined ? undefined : zk.addAuth('digest', digest)
    const session: PooledSession = {
      key,
      address,
      zk,
      authenticated,
      countByKind: { request: 0, stream: 0 },
      idleTimer: setTimeout(() => isIdle(session) && this.#drop(session), idleMs).unref(),
    }
    authenticated?.catch(() => this.#drop(session))
    zk.on('state', ({ state }) => {
      // The server disconnects a revoked user, whose client would keep trying to log in.
      if (state === 'expired' || (state !== 'closed' && this.#isRevoked?.(user) === true))
        queueMicrotask(() => void this.#drop(session))
    })
    return session
  }

  #makeSpace(sessions: readonly PooledSession[], max: number, where: string): void {
    if (sessions.length < max) return
    const idle = sessions.find(isIdle)
    if (idle === undefined)
      throw treeError('BUSY', `${max} other users are active ${where}. Retry later.`)
    void this.#drop(idle)
  }

  async #drop(session: PooledSession): Promise<void> {
    if (this.#sessionsByKey.get(session.key) === session) this.#sessionsByKey.delete(session.key)
    clearTimeout(session.idleTimer)
    await session.zk.close({ deadlineMs: session.zk.state === 'connected' ? closeDeadlineMs : 0 })
  }
}

function isIdle({ countByKind }: PooledSession): boolean {
  return countByKind.request + countByKind.stream === 0
}
