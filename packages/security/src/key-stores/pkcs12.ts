/** Reads PKCS12 files (RFC 7292). Node's own reader refuses trust stores and legacy encryption, and does not expose the contents. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { Asn1 } from '@quorate/client/node/certificates/asn1'
import { decrypt, verifyMac } from './password-encryption.ts'
import { damagedStore, type StoreContents, type StoreRequest } from './store-contents.ts'

export const Id = {
  data: '1.2.840.113549.1.7.1',
  encryptedData: '1.2.840.113549.1.7.6',
  keyBag: '1.2.840.113549.1.12.10.1.1',
  encryptedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certificateBag: '1.2.840.113549.1.12.10.1.3',
  friendlyName: '1.2.840.113549.1.9.20',
  x509Certificate: '1.2.840.113549.1.9.22.1',
  localKeyId: '1.2.840.113549.1.9.21',
  javaTrustedKeyUsage: '2.16.840.1.113894.746875.1.1',
} as const

export async function readPkcs12(
  file: Asn1,
  { use, password }: StoreRequest,
): Promise<StoreContents> {
  const content = file.at(1, 1, 0).octets
  const macData = file.children[2]
  if (macData !== undefined) await verifyMac(macData, content, password)
  let bags: Asn1[] = []
  for (const part of new Asn1(content).children) {
    bags = bags.concat(new Asn1(await plainTextOf(part, password)).children)
  }
  const bagsOf = (...ids: readonly string[]): Asn1[] =>
    bags.filter((bag) => ids.includes(bag.at(0).objectId))
  const keyBags = bagsOf(Id.keyBag, Id.encryptedKeyBag)
  const keys: KeyObject[] = []
  if (use === 'key') for (const bag of keyBags) keys.push(await keyOf(bag, password))
  // Java trusts marked certificates and those of key entries, but not the issuers in a key's chain. A file without keys has no chains.
  const takesAll = use === 'key' || keyBags.length === 0
  const certificates = bagsOf(Id.certificateBag)
    .filter((bag) => takesAll || hasAttribute(bag, Id.javaTrustedKeyUsage, Id.localKeyId))
    .map((bag) => new X509Certificate(bag.at(1, 0, 1, 0).octets))
  return { keys, certificates }
}

async function plainTextOf(part: Asn1, password: string): Promise<Buffer> {
  const type = part.at(0).objectId
  if (type === Id.data) return part.at(1, 0).octets
  if (type !== Id.encryptedData) throw damagedStore()
  const encrypted = part.at(1, 0, 1)
  return decrypt(encrypted.at(1), encrypted.at(2).octets, password)
}

async function keyOf(bag: Asn1, password: string): Promise<KeyObject> {
  const value = bag.at(1, 0)
  const isPlain = bag.at(0).objectId === Id.keyBag
  const key = isPlain ? value.encoded : await decrypt(value.at(0), value.at(1).octets, password)
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' })
}

function hasAttribute(bag: Asn1, ...ids: readonly string[]): boolean {
  const attributes = bag.children[2]?.children ?? []
  return attributes.some((attribute) => ids.includes(attribute.at(0).objectId))
}
