/** The signature algorithms and keys that OpenSSL accepts at security level 2, the default of Node.js. */
import { constants, type KeyObject, verify } from 'node:crypto'
import { type Asn1, Tag } from './asn1.ts'

const rsaPss = '1.2.840.113549.1.1.10'

/** Digest names by OID: that of the digest, and those of its RSA and ECDSA signatures. EdDSA has no separate digest. */
const digestById = new Map<string, string | null>([
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
  ['2.16.840.1.101.3.4.2.2', 'sha384'],
  ['2.16.840.1.101.3.4.2.3', 'sha512'],
  ['1.2.840.113549.1.1.11', 'sha256'],
  ['1.2.840.113549.1.1.12', 'sha384'],
  ['1.2.840.113549.1.1.13', 'sha512'],
  ['1.2.840.10045.4.3.2', 'sha256'],
  ['1.2.840.10045.4.3.3', 'sha384'],
  ['1.2.840.10045.4.3.4', 'sha512'],
  ['1.3.101.112', null],
  ['1.3.101.113', null],
])

/** @param signed a certificate or a revocation list: its content, an algorithm and a signature */
export function hasStrongDigest(signed: Asn1): boolean {
  return digestOf(signed) !== undefined
}

export function hasValidSignature(signed: Asn1, key: KeyObject): boolean {
  const digest = digestOf(signed)
  const isPss = signed.at(1, 0).objectId === rsaPss
  const verifier = isPss ? { key, padding: constants.RSA_PKCS1_PSS_PADDING } : key
  try {
    const signature = signed.at(2).content.subarray(1)
    return digest !== undefined && verify(digest, signed.at(0).encoded, verifier, signature)
  } catch {
    // The key is of another type than the signature.
    return false
  }
}

export function isStrongKey({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
  const { modulusLength = 0, namedCurve = '' } = asymmetricKeyDetails ?? {}
  if (asymmetricKeyType === 'ec') return /256|384|512|521/.test(namedCurve)
  return asymmetricKeyType === 'ed25519' || asymmetricKeyType === 'ed448' || modulusLength >= 2048
}

function digestOf(signed: Asn1): string | null | undefined {
  const { objectId } = signed.at(1, 0)
  if (objectId !== rsaPss) return digestById.get(objectId)
  // The default digest of PSS is SHA-1.
  const digest = signed.at(1, 1).children.find(({ tag }) => tag === Tag.context0)
  return digest && digestById.get(digest.at(0, 0).objectId)
}
