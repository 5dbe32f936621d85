/**
 * Validates a certificate chain (RFC 5280, section 6) that OpenSSL has refused because two certificates share a subject.
 *
 * Without key identifiers, OpenSSL takes the first certificate with the issuer's name and tries no other, and it mistakes a certificate
 * that is named like its CA for a self-signed one. Java tries every candidate, and so does this file.
 *
 * 1. A path is accepted only if it passes all of OpenSSL's checks: signatures, validity periods, CA flags, path lengths, usages,
 *    strength, trust settings and revocation.
 * 2. A path with a constraint that is not evaluated here, such as a name constraint, is refused.
 * 3. The work for one peer is bounded by `presentedMax` and `signaturesMax`.
 */
import type { X509Certificate } from 'node:crypto'
import type { Anchor } from './anchor.ts'
import { Asn1, Tag } from './asn1.ts'
import {
  allowsPurpose,
  allowsRole,
  ExtensionId,
  extensionOf,
  extensionsOf,
  isSelfSigned,
  isValidNow,
  type Role,
} from './certificate-fields.ts'
import { hasStrongDigest, isStrongKey } from './signatures.ts'

export interface Trust {
  readonly anchors: readonly Anchor[]
  /** Whether a path may end in an anchor that is not self-signed. */
  readonly allowsPartialChain: boolean
  /** Returns OpenSSL's error code unless the issuer's revocation list shows that the certificate is not revoked. */
  readonly revocationOf?:
    | ((certificate: X509Certificate, issuer: X509Certificate) => string | undefined)
    | undefined
}

/** From the peer's certificate to an anchor. Each certificate is signed by the next. */
export type Path = readonly X509Certificate[]

export const presentedMax = 10
const signaturesMax = 32

const understoodIds: ReadonlySet<string> = new Set(Object.values(ExtensionId))
/** Name constraints, proxy certificates, and IP and AS number blocks. OpenSSL enforces them even if they are not critical. */
const constraintIds = new Set([
  '2.5.29.30',
  '1.3.6.1.5.5.7.1.14',
  '1.3.6.1.5.5.7.1.7',
  '1.3.6.1.5.5.7.1.8',
])

/** @param presented the peer's certificate, followed by the others that it sent */
export function pathsOf(presented: readonly X509Certificate[], trust: Trust): Path[] {
  const anchors = trust.anchors.map(({ certificate }) => certificate)
  const others = presented.slice(1).filter((one) => !includes(anchors, one))
  const candidates = [...anchors, ...others]
  let signaturesLeft = signaturesMax
  const extend = (path: Path): Path[] => {
    const last = path.at(-1)!
    if (includes(anchors, last) && (trust.allowsPartialChain || isSelfSigned(last))) return [path]
    return candidates
      .filter((one) => last.checkIssued(one) && !includes(path, one))
      .filter((one) => signaturesLeft-- > 0 && last.verify(one.publicKey))
      .flatMap((issuer) => extend([...path, issuer]))
  }
  return presented.length === 0 ? [] : extend(presented.slice(0, 1))
}

/** Whether the name of an issuer in the path belongs to more than one certificate. */
export function hasSharedSubject(path: Path, { anchors }: Trust): boolean {
  const others = anchors.map(({ certificate }) => certificate).filter((one) => !includes(path, one))
  const subjects = [...path, ...others].map(({ subject }) => folded(subject))
  return path.some(
    ({ issuer }) => subjects.indexOf(folded(issuer)) !== subjects.lastIndexOf(folded(issuer)),
  )
}

/** @returns OpenSSL's error code for the first defect, or undefined if the path is valid for the role */
export function defectOf(path: Path, trust: Trust, role: Role): string | undefined {
  for (const [depth, certificate] of path.entries()) {
    const isRejected = trust.anchors.some(
      (anchor) => !anchor.roles.includes(role) && anchor.certificate.raw.equals(certificate.raw),
    )
    if (isRejected) return 'CERT_REJECTED'
    if (Date.now() < Date.parse(certificate.validFrom)) return 'CERT_NOT_YET_VALID'
    if (!isValidNow(certificate)) return 'CERT_HAS_EXPIRED'
    if (depth > 0 && !isAuthority(certificate)) return 'INVALID_CA'
    if (depth > 0 && exceedsPathLength(certificate, path.slice(1, depth)))
      return 'PATH_LENGTH_EXCEEDED'
    if (!(depth === 0 ? allowsRole : allowsPurpose)(certificate, role)) return 'INVALID_PURPOSE'
    if (hasUnknownConstraint(certificate)) return 'CERT_CONSTRAINT_UNSUPPORTED'
    // The signature on the anchor proves nothing, so its digest does not matter.
    const isStrong = depth === path.length - 1 || hasStrongDigest(new Asn1(certificate.raw))
    if (!isStrong || !isStrongKey(certificate.publicKey)) return 'CERT_TOO_WEAK'
  }
  return path
    .map((certificate, depth) => trust.revocationOf?.(certificate, path[depth + 1] ?? certificate))
    .find((code) => code !== undefined)
}

/** Like OpenSSL, this accepts a root without basic constraints if it has version 1, or a key usage that `checkIssued` has accepted. */
function isAuthority(certificate: X509Certificate): boolean {
  if (certificate.ca) return true
  if (!isSelfSigned(certificate) || extensionOf(certificate, ExtensionId.basicConstraints))
    return false
  const isVersion1 = new Asn1(certificate.raw).at(0, 0).tag !== Tag.context0
  return isVersion1 || extensionOf(certificate, ExtensionId.keyUsage) !== undefined
}

/** Whether the CA's path length constraint is violated. Self-issued intermediates do not count towards the length. */
function exceedsPathLength(authority: X509Certificate, intermediates: Path): boolean {
  const constraints = extensionOf(authority, ExtensionId.basicConstraints)?.children
  const lengthMax = constraints?.find(({ tag }) => tag === Tag.integer)?.integer ?? Infinity
  return intermediates.filter(({ subject, issuer }) => subject !== issuer).length > lengthMax
}

function hasUnknownConstraint(certificate: X509Certificate): boolean {
  return extensionsOf(certificate).some(
    ({ id, isCritical }) => constraintIds.has(id) || (isCritical && !understoodIds.has(id)),
  )
}

function includes(certificates: Path, { raw }: X509Certificate): boolean {
  return certificates.some((one) => one.raw.equals(raw))
}

/** Names match regardless of case and spaces. Node reports an empty name as undefined. */
function folded(name: string | undefined): string {
  return (name ?? '').toLowerCase().replaceAll(' ', '')
}
