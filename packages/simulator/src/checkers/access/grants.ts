import { ErrorCode } from '@quorate/protocol/client/error-code'
import { describe } from '../../client/operation.ts'
import type { Notified, Observation, Replied } from '../../history/observation.ts'
import { isTenant } from '../../workload/guarded.ts'
import type { Checker } from '../checker.ts'
import { allows, type Need, needsOf, needsToSee } from './access-model.ts'
import { indexInUse, type RuleVersions, ServerRules } from './server-rules.ts'

interface Connection {
  readonly server: RuleVersions
  /** For each unanswered request, the index of the server's version when it was sent. */
  readonly sentIndexes: number[]
  /** The same for the last answered request. Whatever follows that reply was judged no earlier. */
  fromIndex: number
  /** A login takes effect between its request and its reply. */
  offeredCredentials?: string
  credentials?: string | undefined
}

const { Ok, NoNode, NodeExists, NoAuth, AuthFailed } = ErrorCode
/** The results that reveal something about a node. */
const served: ReadonlySet<number> = new Set([Ok, NoNode, NodeExists])

/**
 * A server treats a tenant as its own copy of the access rules demands.
 *
 * 1. A request or a login is served only if a version that the server had between the request and its reply allows all of it.
 * 2. It is refused only if such a version forbids it.
 * 3. An event is allowed by a version that the server has had since the last answered request was sent. The watch checkers require
 *    the permitted events.
 */
export class Grants implements Checker {
  readonly name = 'grants'
  readonly #servers = new ServerRules()
  readonly #connections = new Map<number, Connection>()
  readonly #count: (what: string) => void

  constructor(count: (what: string) => void) {
    this.#count = count
  }

  observe(observation: Observation): string | undefined {
    if (!('client' in observation && 'connection' in observation))
      return this.#servers.follow(observation)
    if (observation.type === 'connected' && isTenant(observation.client)) {
      const server = this.#servers.of(observation.server)
      const fromIndex = indexInUse(server)
      this.#connections.set(observation.connection, { server, sentIndexes: [], fromIndex })
    }
    const connection = this.#connections.get(observation.connection)
    if (connection === undefined) return undefined
    if (observation.type === 'invoked') {
      const { operation } = observation
      connection.sentIndexes.push(indexInUse(connection.server))
      if (operation.type === 'auth') connection.offeredCredentials = operation.credentials
    }
    if (observation.type === 'notified') return this.#notified(connection, observation)
    return observation.type === 'replied' ? this.#replied(connection, observation) : undefined
  }

  /** Whether a version that the server had since the request forbids it. The reply must be its connection's latest. */
  wasRemovedDuring({ connection, operation }: Replied): boolean {
    return objection(this.#connections.get(connection)!, needsOf(operation!), false) === undefined
  }

  #replied(connection: Connection, { client, xid, operation, err }: Replied): string | undefined {
    connection.fromIndex = connection.sentIndexes.shift()!
    const isServed = served.has(err)
    if (operation === undefined || !(isServed || err === NoAuth || err === AuthFailed))
      return undefined
    const needs = needsOf(operation)
    if (operation.type === 'setWatches') this.#count('watch restorations')
    if (operation.type === 'auth') connection.credentials = operation.credentials
    else if (needs.length === 0 && isServed) return undefined
    this.#count(`${needs.length === 0 ? 'logins' : 'requests'} ${isServed ? 'served' : 'refused'}`)
    const problem = objection(connection, needs, isServed)
    return problem && `${client} got result ${err} for ${xid} (${describe(operation)}) ${problem}`
  }

  #notified(connection: Connection, { client, event, path }: Notified): string | undefined {
    this.#count('events')
    const needs = needsToSee({ event, path })
    const problem =
      objection(connection, needs, true) &&
      objection({ ...connection, credentials: connection.offeredCredentials }, needs, true)
    return problem && `${client} got event ${event} for ${path} ${problem}`
  }
}

function objection(
  { server, fromIndex, credentials }: Connection,
  needs: readonly Need[],
  isServed: boolean,
): string | undefined {
  const versions = server.versions.slice(fromIndex)
  if (versions.some((rules) => allows(rules, credentials, needs) === isServed)) return undefined
  return `as ${credentials ?? 'no user'}, but its server's rules ${isServed ? 'forbid' : 'allow'} that: ${JSON.stringify(versions)}`
}
