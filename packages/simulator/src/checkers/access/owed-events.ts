import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { endedKinds } from '../../client/client-watches.ts'
import type { Observation, Replied } from '../../history/observation.ts'
import { isTenant } from '../../workload/guarded.ts'
import type { Checker } from '../checker.ts'
import type { Grants } from './grants.ts'

interface Tenant {
  /** What the read that set each pending watch has shown, by the watch's kind and path. */
  readonly seenByWatch: Map<string, string>
  user?: string | undefined
  loginConnection?: number
}

/**
 * A tenant never reads a change while it still waits for the one-time watch that the change has fired, whatever grants it has lacked and
 * wherever it has connected since. An unpartitioned server promises this only while the session keeps its user.
 * A read that was admitted before its grant was removed still completes, and the event stays owed. Runs after `Grants`.
 */
export class OwedEvents implements Checker {
  readonly name = 'owed-events'
  readonly #tenants = new Map<SessionId, Tenant>()
  readonly #readOnlyConnections = new Set<number>()
  readonly #grants: Grants
  readonly #isPartitioned: boolean

  constructor(grants: Grants, { isPartitioned }: { readonly isPartitioned: boolean }) {
    this.#grants = grants
    this.#isPartitioned = isPartitioned
  }

  observe(it: Observation): string | undefined {
    if (it.type === 'connected' && it.isReadOnly) this.#readOnlyConnections.add(it.connection)
    if ((it.type !== 'replied' && it.type !== 'notified') || !isTenant(it.client)) return undefined
    const tenant = this.#tenants.get(it.session) ?? { seenByWatch: new Map<string, string>() }
    this.#tenants.set(it.session, tenant)
    // A read-only server may show changes that are never committed.
    if (this.#readOnlyConnections.has(it.connection)) tenant.seenByWatch.clear()
    else if (it.type === 'replied') return this.#replied(tenant, it)
    else for (const kind of endedKinds(it.event)) tenant.seenByWatch.delete(`${kind} ${it.path}`)
    return undefined
  }

  #replied(tenant: Tenant, reply: Replied): string | undefined {
    const { client, connection, operation, err, answer } = reply
    const { seenByWatch, user } = tenant
    if (operation === undefined || operation.type === 'setWatches') return undefined
    if (operation.type === 'auth') {
      tenant.user = operation.credentials.split(':')[0]
      tenant.loginConnection = connection
    } else if (tenant.loginConnection !== connection) tenant.user = undefined
    if (tenant.user !== user && !this.#isPartitioned) seenByWatch.clear()
    if (!('watch' in operation) || (err !== ErrorCode.Ok && err !== ErrorCode.NoNode))
      return undefined
    const watch = `${operation.type === 'getChildren' ? 'child' : 'data'} ${operation.path}`
    const seen = JSON.stringify(answer.children?.toSorted() ?? answer.stat?.version ?? 'no node')
    const before = seenByWatch.get(watch) ?? seen
    if (before !== seen && !this.#grants.wasRemovedDuring(reply))
      return `${client} read ${seen} after ${before}, but its watch (${watch}) has not fired`
    if (operation.watch && err === ErrorCode.Ok) seenByWatch.set(watch, before)
    return undefined
  }
}
