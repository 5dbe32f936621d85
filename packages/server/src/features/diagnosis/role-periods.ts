/** The role of each member over time. Evidence about another member is valid for a limited time, after which its role is unknown. */
import type { ServerMode } from '../../four-letter-words/inspected-server.ts'
import { Recent } from '../../monitoring/recent.ts'

export type ObservedRole = ServerMode | 'looking' | 'unreachable' | 'unknown'

/** Times are on the monotonic clock. */
export interface RolePeriod {
  readonly serverId: number
  readonly role: ObservedRole
  readonly fromMs: number
  /** Undefined for the current role. */
  readonly toMs: number | undefined
}

interface Evidence {
  readonly role: ObservedRole
  readonly fromMs: number
  validUntilMs: number
}

const periodsPerMemberMax = 256
/** Includes members that have been removed. */
const membersMax = 256

export class RolePeriods {
  readonly #evidenceByServerId = new Map<number, Recent<Evidence>>()

  /** Times must not decrease. */
  observe(serverId: number, role: ObservedRole, atMs: number, validForMs: number): void {
    const evidence = this.#evidenceOf(serverId)
    const { last } = evidence
    const validUntilMs = atMs + validForMs
    if (last?.role === role && atMs <= last.validUntilMs) last.validUntilMs = validUntilMs
    else evidence.add({ role, fromMs: atMs, validUntilMs })
  }

  roleOf(serverId: number, nowMs: number): ObservedRole {
    const last = this.#evidenceByServerId.get(serverId)?.last
    return last !== undefined && nowMs <= last.validUntilMs ? last.role : 'unknown'
  }

  /** The periods of each member, oldest first and without gaps. */
  periods(nowMs: number): RolePeriod[] {
    return [...this.#evidenceByServerId].flatMap(([serverId, evidence]) => {
      const starts = evidence
        .list()
        .flatMap(({ role, fromMs, validUntilMs }, at, all) => [
          { role, fromMs },
          ...(validUntilMs < (all[at + 1]?.fromMs ?? nowMs)
            ? [{ role: 'unknown' as const, fromMs: validUntilMs }]
            : []),
        ])
        .filter(({ role }, at, all) => role !== all[at - 1]?.role)
      return starts.map((start, at) => ({ serverId, ...start, toMs: starts[at + 1]?.fromMs }))
    })
  }

  #evidenceOf(serverId: number): Recent<Evidence> {
    const all = this.#evidenceByServerId
    const known = all.get(serverId)
    if (known !== undefined) return known
    if (all.size >= membersMax) {
      const [stalest] = [...all].reduce((a, b) =>
        a[1].last!.validUntilMs <= b[1].last!.validUntilMs ? a : b,
      )
      all.delete(stalest)
    }
    const evidence = new Recent<Evidence>(periodsPerMemberMax)
    all.set(serverId, evidence)
    return evidence
  }
}
