/** Reads certificate revocation lists (RFC 5280, section 5.1). */
import type { X509Certificate } from 'node:crypto'
import { Asn1, subjectOf, Tag } from '@quorate/client/node/certificates/asn1'
import {
  allowsKeyUsage,
  extensionsIn,
  KeyUsage,
} from '@quorate/client/node/certificates/certificate-fields'
import { isPem, pemBlocks } from '@quorate/client/node/certificates/pem-blocks'
import { hasValidSignature } from '@quorate/client/node/certificates/signatures'
import { damagedStore, StoreError } from './store-contents.ts'

export class RevocationList {
  /** One list only: Node ignores further lists in the same string. */
  readonly pem: string
  readonly issuer: Asn1
  readonly issuedAtMs: number
  readonly expiresAtMs: number
  readonly #list: Asn1
  /** The entries and the extensions. */
  readonly #optionalFields: readonly Asn1[]
  /** The fingerprint of the CA whose signature has been verified. It is cached because verifying a large list is slow. */
  #signer: string | undefined
  #entries:
    | { readonly serialNumbers: ReadonlySet<string>; readonly isComplete: boolean }
    | undefined

  constructor(der: Buffer) {
    this.#list = new Asn1(der)
    const fields = this.#list.at(0).children
    const [, issuer, thisUpdate, ...rest] = fields.slice(fields[0]?.tag === Tag.integer ? 1 : 0)
    const issuedAtMs = thisUpdate?.timeMs
    if (
      issuer === undefined ||
      issuedAtMs === undefined ||
      this.#list.encoded.length !== der.length
    ) {
      throw damagedStore()
    }
    const body = der.toString('base64').replaceAll(/.{1,64}/g, '$&\n')
    this.pem = `-----BEGIN X509 CRL-----\n${body}-----END X509 CRL-----\n`
    this.issuer = issuer
    this.issuedAtMs = issuedAtMs
    this.expiresAtMs = rest[0]?.timeMs ?? Infinity
    this.#optionalFields = rest
  }

  isSignedBy(authority: X509Certificate): boolean {
    if (this.#signer === authority.fingerprint256) return true
    const isSigner =
      this.issuer.encoded.equals(subjectOf(authority.raw).encoded) &&
      allowsKeyUsage(authority, KeyUsage.crlSigning) &&
      hasValidSignature(this.#list, authority.publicKey)
    if (isSigner) this.#signer = authority.fingerprint256
    return isSigner
  }

  /** @param serialNumber in hexadecimal digits, as it is encoded */
  names(serialNumber: string): boolean {
    return (this.#entries ??= this.#readEntries()).serialNumbers.has(serialNumber)
  }

  /** @returns OpenSSL's error code, unless this list shows that the certificate is not revoked */
  verdictOn({ raw }: X509Certificate): string | undefined {
    const { serialNumbers, isComplete } = (this.#entries ??= this.#readEntries())
    const serialNumber = new Asn1(raw).at(0).children.find(({ tag }) => tag === Tag.integer)!
    if (serialNumbers.has(serialNumber.content.toString('hex'))) return 'CERT_REVOKED'
    return isComplete ? undefined : 'CRL_SCOPE_UNSUPPORTED'
  }

  /** A critical extension limits the scope of a list, as in a delta list. */
  #readEntries(): { serialNumbers: ReadonlySet<string>; isComplete: boolean } {
    const entries = this.#optionalFields.find(({ tag }) => tag === Tag.sequence)?.children ?? []
    const own = this.#optionalFields.find(({ tag }) => tag === Tag.context0)?.at(0)
    const extensions = [own, ...entries.map(({ children }) => children[2])].flatMap(extensionsIn)
    return {
      serialNumbers: new Set(entries.map((entry) => entry.at(0).content.toString('hex'))),
      isComplete: !extensions.some(({ isCritical }) => isCritical),
    }
  }
}

/** @throws StoreError */
export function readRevocationLists(bytes: Buffer): {
  readonly lists: readonly RevocationList[]
  readonly skippedLabels: readonly string[]
} {
  try {
    const blocks = isPem(bytes) ? pemBlocks(bytes) : []
    const lists = blocks
      .filter(({ label }) => label === 'X509 CRL')
      .map((block) => new RevocationList(block.bytes))
    const skippedLabels = blocks.map(({ label }) => label).filter((label) => label !== 'X509 CRL')
    if (lists.length > 0) return { lists, skippedLabels }
    if (bytes[0] === Tag.sequence) return { lists: [new RevocationList(bytes)], skippedLabels }
  } catch {
    throw damagedStore()
  }
  throw new StoreError('the file contains no revocation list in PEM or DER format. Check the path.')
}

/** OpenSSL's revocation check, for the chains that it cannot build. @returns its error code, if any */
export function revocationOf(
  certificate: X509Certificate,
  issuer: X509Certificate,
  lists: readonly RevocationList[],
): string | undefined {
  const signed = lists.filter((list) => list.isSignedBy(issuer))
  const [newest] = signed
    .filter(({ issuedAtMs, expiresAtMs }) => issuedAtMs <= Date.now() && Date.now() <= expiresAtMs)
    .toSorted((a, b) => b.issuedAtMs - a.issuedAtMs)
  if (newest === undefined) return signed.length > 0 ? 'CRL_HAS_EXPIRED' : 'UNABLE_TO_GET_CRL'
  // Lists issued in the same second cannot be ordered, so each of them counts.
  return signed
    .filter(({ issuedAtMs }) => issuedAtMs === newest.issuedAtMs)
    .map((list) => list.verdictOn(certificate))
    .find((code) => code !== undefined)
}
