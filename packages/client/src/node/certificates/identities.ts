/** Pairs private keys with their certificate chains. A store may hold them in any order, among unrelated certificates. */
import type { KeyObject, X509Certificate } from 'node:crypto'
import {
  allowsRole,
  isSelfSigned,
  isSignedBy,
  isValidNow,
  type Role,
} from './certificate-fields.ts'

export interface Identity {
  readonly key: KeyObject
  /** The key's certificate, followed by its intermediate CAs. */
  readonly chain: readonly X509Certificate[]
  /** The root of the chain, if the store holds it. */
  readonly root: X509Certificate | undefined
}

export function identitiesOf(
  keys: readonly KeyObject[],
  certificates: readonly X509Certificate[],
): Identity[] {
  return keys.flatMap((key) =>
    certificates
      .filter((certificate) => certificate.checkPrivateKey(key))
      .map((certificate) => ({ key, ...chainOf(certificate, certificates) })),
  )
}

/** The first valid identity that allows the role, or else the one that comes closest. */
export function identityFor(role: Role, identities: readonly Identity[]): Identity | undefined {
  const allowed = identities.filter(({ chain }) => allowsRole(chain[0]!, role))
  const candidates = allowed.length > 0 ? allowed : identities
  return candidates.find(({ chain }) => chain.every(isValidNow)) ?? candidates[0]
}

/**
 * The options for a secure context. If the chain is a single certificate, OpenSSL appends a trusted CA that it finds by name. If it could
 * pick the wrong CA of that name, which Java peers reject, this function appends the real issuer first.
 */
export function identityOptions(
  { key, chain, root }: Identity,
  trusted: readonly X509Certificate[],
): { readonly key: string; readonly cert: string } {
  const leaf = chain[0]!
  const named = chain.length === 1 ? trusted.filter((one) => leaf.checkIssued(one)) : []
  const signer = named.find((one) => isSignedBy(leaf, one)) ?? root
  const isMistakable = !isSelfSigned(leaf) && named.some((one) => !isSignedBy(leaf, one))
  return {
    key: key.export({ format: 'pem', type: 'pkcs8' }).toString(),
    cert: [...chain, ...(isMistakable && signer ? [signer] : [])].join(''),
  }
}

function chainOf(leaf: X509Certificate, all: readonly X509Certificate[]): Omit<Identity, 'key'> {
  const chain = [leaf]
  for (;;) {
    const last = chain.at(-1)!
    const issuers = all.filter(
      (one) => !chain.some(({ raw }) => raw.equals(one.raw)) && isSignedBy(last, one),
    )
    const root = issuers.find(isSelfSigned)
    const intermediates = issuers.filter((one) => !isSelfSigned(one))
    // An expired cross-signed copy of a root is not needed if the root itself is there.
    const issuer = intermediates.find(isValidNow) ?? (root ? undefined : intermediates[0])
    if (issuer === undefined) return { chain, root }
    chain.push(issuer)
  }
}
