/** Tries the user's login, which the four-letter words of the survey do not need. */
import { causeWithCode, rejectedDigestText } from '../connection/login.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import type { Assessment } from './assessment.ts'
import { inShortSession } from './discovery.ts'

/**
 * A rejected login degrades the status. The administrator's wrong password only adds a note: servers accept it as an ordinary identity, and
 * members disagree about it during the rolling restart that replaces it.
 */
export async function withLoginChecked(
  status: Assessment,
  security: ConnectionSecurity,
  timeoutMs: number,
): Promise<Assessment> {
  const { digest, sasl } = security
  const { address, serving } = status.members.find(({ health }) => health === 'ok') ?? {}
  if (address === undefined || (digest ?? sasl) === undefined) return status
  const expectsSuperuser = digest?.startsWith('admin:') && serving?.version.includes('quorate')
  try {
    return await inShortSession(address, security, timeoutMs, async (zk, signal) => {
      if (!expectsSuperuser) return await zk.sync('/', { signal }).then(() => status)
      const identities = await zk.whoAmI({ signal })
      if (identities.some(({ authScheme }) => authScheme === 'super')) return status
      const note = `The password of "admin" is wrong, or ${address.host} has no such administrator. Check its admin-password file.`
      return { ...status, notes: [...status.notes, note] }
    })
  } catch (error) {
    const refusal = causeWithCode(error, 'AuthFailed')
    // Other failures say nothing about the login.
    if (refusal === undefined) return status
    const note = sasl ? `Cannot log in: ${refusal.message}` : rejectedDigestText(digest!)
    return { ...status, health: 'degraded', notes: [...status.notes, note] }
  }
}
