/**
 * Tells the leader which gateway connection a forwarded request came through, by appending a `LaneClaim` to the request's identities. Only
 * the learner and the leader see this identity: ACLs, `whoAmI` and the audit log do not. No authentication scheme grants it.
 */
import type { Identity } from '@quorate/tree/acl/identity'
import type { LaneClaim } from './leader-rules.ts'

const laneScheme = 'quorate-lane'

/** Marks the commands of a `GroupService`. */
export const controlIdentity: Identity = { scheme: 'quorate-control', id: '' }

export function withClaim(identities: readonly Identity[], claim: LaneClaim): readonly Identity[] {
  return [...identities, { scheme: laneScheme, id: `${claim.generation} ${claim.token}` }]
}

/** Undefined if the request did not come through a gateway. */
export function claimOf(identities: readonly Identity[]): LaneClaim | undefined {
  const last = identities.at(-1)
  if (last?.scheme !== laneScheme) return undefined
  const cut = last.id.indexOf(' ')
  return { generation: Number(last.id.slice(0, cut)), token: last.id.slice(cut + 1) }
}

export function isControl(identities: readonly Identity[]): boolean {
  return identities.at(-1)?.scheme === controlIdentity.scheme
}
