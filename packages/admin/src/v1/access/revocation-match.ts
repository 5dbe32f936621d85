/** Checks a revocation against the sessions that the members know. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Grant } from '@quorate/replica/access/access-rules'
import type { Survey } from './survey.ts'

const suggestionsMax = 5

/** What to say if a certificate or a SASL name matches nothing. It is revoked anyway, because its client may be offline. */
export function mismatchOf(
  subject: string,
  grants: readonly Grant[],
  { sessions }: Survey,
): string | undefined {
  const known = new Set([
    ...grants.map((it) => it.subject),
    ...sessions.flatMap((it) => it.subjects),
  ])
  if (subject.startsWith('user:') || known.has(subject)) return undefined
  const parts = partsOf(subject)
  const similar = [...known].filter((it) => {
    if (schemeOf(it) !== schemeOf(subject)) return false
    const others = partsOf(it)
    return new Set([...parts, ...others]).size === Math.max(parts.size, others.size)
  })
  const advice =
    similar.length > 0
      ? `Did you mean ${similar.slice(0, suggestionsMax).join(' or ')}? This does not revoke that name.`
      : 'Unless its client is offline, copy the whole name from "quorate top".'
  return `${subject} matches no grant and no live session. ${advice}`
}

/**
 * The sessions that `--end-sessions` ends.
 * @param survey from before the change
 * @param leftIds those that have left a member with a login of the subject. Some have since logged in elsewhere as another subject.
 */
export function sessionsToEnd(
  subject: string,
  { sessions }: Survey,
  leftIds: readonly SessionId[],
): SessionId[] {
  const ids = new Set<bigint>(leftIds)
  for (const { id, subjects, isConnected, effect } of sessions)
    if (effect?.kind === 'disconnected' || subjects.includes(subject)) ids.add(BigInt(id))
    else if (isConnected && subjects.some((it) => schemeOf(it) === schemeOf(subject)))
      ids.delete(BigInt(id))
  return [...ids] as SessionId[]
}

function schemeOf(subject: string): string {
  return subject.split(':', 1)[0]!
}

/** The values of a distinguished name, or the components of a principal. */
function partsOf(subject: string): Set<string> {
  const parts = subject
    .slice(subject.indexOf(':') + 1)
    .toLowerCase()
    .split(/[,/@]/)
  return new Set(parts.map((it) => it.replace(/^.*?=/, '').trim()).filter(Boolean))
}
