/** Checks a client's PEM files, and reduces them to what OpenSSL reads correctly. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { identitiesOf, type Identity, identityFor } from './identities.ts'
import {
  certificateBytesOf,
  isCertificateBlock,
  isEncryptedKeyBlock,
  isKeyBlock,
  isPem,
  type PemBlock,
  pemBlocks,
} from './pem-blocks.ts'

/** The certificates of a PEM file as separate texts, or the one in a DER file. @throws Error */
export function certificateTextsOf(bytes: Buffer): string[] {
  if (isPem(bytes))
    return pemBlocks(bytes)
      .filter(isCertificateBlock)
      .map(({ text }) => text)
  return ifReadable(() => [new X509Certificate(bytes).toString()]) ?? []
}

/**
 * @returns the identity for client authentication, or undefined if `key` holds no private key
 * @throws Error with a clause that says what is wrong
 */
export function clientIdentityOf(files: {
  readonly cert: Buffer
  readonly key: Buffer
  readonly passphrase: string | undefined
}): Identity | undefined {
  const certificates = pemBlocks(files.cert)
    .filter(isCertificateBlock)
    .map((block) => new X509Certificate(certificateBytesOf(block)))
  if (certificates.length === 0) throw new Error('cert contains no PEM certificate')
  const keys = pemBlocks(files.key)
    .filter(isKeyBlock)
    .map((block) => keyOf(block, files.passphrase))
  const identity = identityFor('client', identitiesOf(keys, certificates))
  if (identity === undefined && keys.length > 0)
    throw new Error('the private key does not match the certificate')
  return identity
}

function keyOf(block: PemBlock, passphrase: string | undefined): KeyObject {
  try {
    return createPrivateKey({ key: block.text, passphrase: passphrase ?? '' })
  } catch (cause) {
    if (!isEncryptedKeyBlock(block)) throw new Error('the private key is damaged', { cause })
    const why = passphrase ? 'the passphrase is wrong' : 'no passphrase is set'
    throw new Error(`the private key is encrypted, and ${why}`, { cause })
  }
}
