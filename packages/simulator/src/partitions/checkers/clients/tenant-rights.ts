/**
 * Which events the gateways may have withheld from a tenant's session. A gateway judges an event as it leaves, by its own server's rules.
 *
 * 1. An event may be missing only if a version of the rules that the session's gateway has used since the change forbids it.
 * 2. A login also counts for the events since the connection's setWatches, unless the connection ends before they can arrive.
 */
import type { AccessRules } from '@quorate/replica/access/access-rules'
import { allows, needsToSee } from '../../../checkers/access/access-model.ts'
import { indexInUse, type RuleVersions } from '../../../checkers/access/server-rules.ts'
import type { Change } from '../../model/combined-tree.ts'

interface Connection {
  readonly server: RuleVersions
  readonly periodByVersion: Map<number, Period>
  credentials?: string
}

/** One version of the rules on one connection. */
interface Period {
  readonly connection: Connection
  readonly rules: AccessRules | undefined
  /** The last commit index at which the version was in use. */
  untilIndex: number
}

export class TenantRights {
  readonly #periods: Period[] = []
  #connection: Connection | undefined

  /** The session has a new connection to this server, or none. */
  moved(server: RuleVersions | undefined, index: number): void {
    for (const period of this.#periods) period.untilIndex = Math.min(period.untilIndex, index)
    this.#connection = server && { server, periodByVersion: new Map() }
    this.refresh(index)
  }

  /** Call it whenever a server's rules may have changed. */
  refresh(index: number): void {
    const connection = this.#connection
    if (connection === undefined) return
    const { server, periodByVersion } = connection
    const first = indexInUse(server)
    for (const [version, period] of periodByVersion)
      if (version < first) period.untilIndex = Math.min(period.untilIndex, index)
    for (let version = first; version < server.versions.length; version++) {
      if (periodByVersion.has(version)) continue
      const period = { connection, rules: server.versions[version], untilIndex: Infinity }
      periodByVersion.set(version, period)
      this.#periods.push(period)
    }
  }

  /** The login has succeeded, and the events that were kept for it have arrived. */
  loggedIn(credentials: string): void {
    this.#connection!.credentials = credentials
  }

  mayWithhold(change: Omit<Change, 'ordinal'>): boolean {
    const needs = needsToSee(change)
    return this.#periods.some(
      ({ connection, rules, untilIndex }) =>
        untilIndex >= change.index && !allows(rules, connection.credentials, needs),
    )
  }
}
