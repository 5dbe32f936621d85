/** Validity periods of certificates and revocation lists. */
import type { X509Certificate } from 'node:crypto'
import type { RevocationList } from '../key-stores/revocation-lists.ts'
import { StoreError } from '../key-stores/store-contents.ts'
import { javaDistinguishedName, javaName } from './java-name.ts'

export const dayMs = 86_400_000

export interface Validity {
  /** Such as `the certificate "CN=zk1"`. */
  readonly what: string
  readonly fromMs: number
  readonly untilMs: number
  /** When to start warning about the expiry. */
  readonly warnAtMs: number
}

export function certificateValidity(certificate: X509Certificate): Validity {
  const untilMs = Date.parse(certificate.validTo)
  return {
    what: `the certificate "${javaDistinguishedName(certificate)}"`,
    fromMs: Date.parse(certificate.validFrom),
    untilMs,
    warnAtMs: untilMs - 30 * dayMs,
  }
}

/** Revocation lists are often valid for only a week, so their warning starts later. */
export function listValidity({ issuer, issuedAtMs, expiresAtMs }: RevocationList): Validity {
  return {
    what: `the revocation list of "${javaName(issuer)}"`,
    fromMs: issuedAtMs,
    untilMs: expiresAtMs,
    warnAtMs: expiresAtMs - 2 * dayMs,
  }
}

export function isCurrent({ fromMs, untilMs }: Validity): boolean {
  return fromMs <= Date.now() && Date.now() <= untilMs
}

/** @throws StoreError */
export function requireCurrent(validity: Validity): void {
  if (Date.now() > validity.untilMs) throw new StoreError(`${describeExpiry(validity)}. Renew it.`)
  if (Date.now() >= validity.fromMs) return
  throw new StoreError(
    `${validity.what} is not valid before ${new Date(validity.fromMs).toISOString()}. Check this machine's clock.`,
    validity.fromMs,
  )
}

export function describeExpiry({ what, untilMs }: Validity): string {
  return `${what} ${Date.now() > untilMs ? 'expired' : 'expires'} on ${new Date(untilMs).toISOString()}`
}
