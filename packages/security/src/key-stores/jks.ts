/** Reads Java's JKS format: a list of entries, followed by a SHA-1 digest of the password and the list. */
import {
  createHash,
  createPrivateKey,
  type KeyObject,
  timingSafeEqual,
  X509Certificate,
} from 'node:crypto'
import { Asn1 } from '@quorate/client/node/certificates/asn1'
import {
  damagedStore,
  type StoreContents,
  StoreError,
  type StoreRequest,
  wrongPassword,
} from './store-contents.ts'

const digestBytes = 20
/** The constant that the format mixes into its digest. */
const digestSalt = Buffer.from('Mighty Aphrodite')
const EntryType = { privateKey: 1, trustedCertificate: 2 } as const

export function readJks(bytes: Buffer, { use, password }: StoreRequest): StoreContents {
  if (bytes.length < 12 + digestBytes) throw damagedStore()
  const secret = Buffer.from(password, 'utf16le').swap16()
  const body = bytes.subarray(0, -digestBytes)
  if (!timingSafeEqual(sha1(secret, digestSalt, body), bytes.subarray(-digestBytes))) {
    throw wrongPassword(password)
  }
  let at = 4
  const take = (length: number): Buffer => {
    if (at + length > body.length) throw damagedStore()
    at += length
    return body.subarray(at - length, at)
  }
  const int32 = (): number => take(4).readUInt32BE()
  const skipText = (): void => void take(take(2).readUInt16BE())
  const version = int32()
  const certificate = (): X509Certificate => {
    if (version === 2) skipText()
    return new X509Certificate(take(int32()))
  }
  const keys: KeyObject[] = []
  const certificates: X509Certificate[] = []
  for (let left = int32(); left > 0; left--) {
    const type = int32()
    // The alias and the creation time.
    skipText()
    take(8)
    if (type === EntryType.trustedCertificate) {
      certificates.push(certificate())
      continue
    }
    if (type !== EntryType.privateKey) throw damagedStore()
    const protectedKey = take(int32())
    if (use === 'key') keys.push(recoverKey(new Asn1(protectedKey).at(1).octets, secret))
    const chain: X509Certificate[] = []
    for (let links = int32(); links > 0; links--) chain.push(certificate())
    // Java trusts the certificate of a key entry, but not its issuers.
    certificates.push(...(use === 'key' ? chain : chain.slice(0, 1)))
  }
  return { keys, certificates }
}

/** `sealed` is a salt, the key XORed with a chain of digests, and a digest of the key. */
function recoverKey(sealed: Buffer, secret: Buffer): KeyObject {
  const key = Buffer.from(sealed.subarray(digestBytes, -digestBytes))
  let pad = sealed.subarray(0, digestBytes)
  for (let at = 0; at < key.length; at++) {
    if (at % digestBytes === 0) pad = sha1(secret, pad)
    key[at]! ^= pad[at % digestBytes]!
  }
  if (!timingSafeEqual(sha1(secret, key), sealed.subarray(-digestBytes))) {
    throw new StoreError(
      'the private key has a different password from the store. Make them equal with keytool -keypasswd.',
    )
  }
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' })
}

function sha1(...parts: readonly Buffer[]): Buffer {
  return createHash('sha1').update(Buffer.concat(parts)).digest()
}
