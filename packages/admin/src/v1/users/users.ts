/** Runs the work of an HTTP request in the ZooKeeper session of its user. */
import type { FastifyRequest } from 'fastify'
import { type Credentials, requireAdministrator, requireUser } from '../../access/access.ts'
import { checkLogin } from '../../access/grants.ts'
import type { AdminContext } from '../../admin-context.ts'
import { translateError, treeError } from '../tree/tree-error.ts'
import { SessionPool, type UseKind } from './session-pool.ts'
import { type UserClient, userClient } from './user-client.ts'

function isFormerAdministrator(context: AdminContext, user: Credentials): boolean {
  const superusers = [context.superDigest(), context.config.x509SuperUser]
  return user.isAdministrator && !user.identities.some(({ id }) => superusers.includes(id))
}

export class Users {
  readonly #context: AdminContext
  readonly #pool: SessionPool<Credentials>
  readonly #agentPool: SessionPool

  constructor(context: AdminContext) {
    this.#context = context
    const isRevoked = (user: Credentials): boolean =>
      checkLogin(context, user) instanceof Error || isFormerAdministrator(context, user)
    this.#pool = new SessionPool((user) => userClient(user, context), undefined, isRevoked)
    this.#agentPool = new SessionPool((user) => userClient(user, context, { isAgent: true }))
  }

  /** @throws HttpError, also in place of a ZooKeeperError of `job` */
  async use<T>(
    request: FastifyRequest,
    job: (zk: UserClient) => Promise<T>,
    kind?: UseKind,
  ): Promise<T> {
    const user = requireUser(request)
    // An administrator passes requireUser, but the replica would refuse each new session.
    const schemes = this.#context.config.enforceAuthSchemes
    if (schemes.length > 0 && !user.identities.some(({ scheme }) => schemes.includes(scheme))) {
      const message = `Access to the tree requires authentication with ${schemes.join(' or ')}, also for administrators.`
      throw treeError('NO_AUTH', message)
    }
    return await this.#serve(() => this.#pool.use(user, job, kind))
  }

  /** Like {@link use}, but with every permission, whichever authentication the server enforces. Only for an administrator's request. */
  async useAsSuperuser<T>(
    request: FastifyRequest,
    job: (zk: UserClient) => Promise<T>,
  ): Promise<T> {
    const { address } = requireAdministrator(request)
    const agent = { address, digest: undefined, certificateName: undefined }
    return await this.#serve(() => this.#agentPool.use(agent, job))
  }

  async close(): Promise<void> {
    await Promise.all([this.#pool.close(), this.#agentPool.close()])
  }

  async #serve<T>(job: () => Promise<T>): Promise<T> {
    const { snapshots, syncPolicy } = this.#context.requireParts().core
    await snapshots.catchUp()
    if (this.#context.server()?.mode === undefined) {
      const message = 'This server is not serving clients. Retry, or use another server.'
      throw treeError('UNAVAILABLE', message)
    }
    syncPolicy.httpRequestCount++
    try {
      return await job()
    } catch (error) {
      throw translateError(error)
    } finally {
      syncPolicy.httpRequestCount--
    }
  }
}
