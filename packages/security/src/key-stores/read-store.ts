/** Detects the format of a key or trust store from its content, because keytool writes PKCS12 even into a file named `.jks`. */
import { X509Certificate } from 'node:crypto'
import { Asn1, Tag } from '@quorate/client/node/certificates/asn1'
import { isPem } from '@quorate/client/node/certificates/pem-blocks'
import { readJks } from './jks.ts'
import { readPem } from './pem.ts'
import { readPkcs12 } from './pkcs12.ts'
import {
  damagedStore,
  type StoreContents,
  StoreError,
  type StoreRequest,
} from './store-contents.ts'

/** @throws StoreError */
export async function readStore(bytes: Buffer, request: StoreRequest): Promise<StoreContents> {
  try {
    return await readAnyFormat(bytes, request)
  } catch (error) {
    // OpenSSL's messages about malformed keys and certificates do not help an operator.
    throw error instanceof StoreError ? error : damagedStore()
  }
}

async function readAnyFormat(bytes: Buffer, request: StoreRequest): Promise<StoreContents> {
  if (bytes.length === 0) throw new StoreError('the file is empty. Replace it.')
  const magic = bytes.toString('hex', 0, 4)
  if (magic === 'feedfeed') return readJks(bytes, request)
  if (magic === 'cececece') throw unsupported('JCEKS')
  if (isPem(bytes)) return readPem(bytes, request)
  if (bytes[0] !== Tag.sequence) {
    throw new StoreError('the file is not in PEM, PKCS12 or JKS format. Check the path.')
  }
  const file = new Asn1(bytes)
  if (file.at(0).tag === Tag.integer) return readPkcs12(file, request)
  // A certificate has three parts. A BCFKS store has two: its data and an integrity check.
  if (file.children.length === 2) throw unsupported('BCFKS')
  const certificates: X509Certificate[] = []
  for (let at = 0; bytes[at] === Tag.sequence; at += certificates.at(-1)!.raw.length) {
    certificates.push(new X509Certificate(new Asn1(bytes.subarray(at)).encoded))
  }
  return { keys: [], certificates }
}

function unsupported(format: string): StoreError {
  return new StoreError(
    `it appears to be a ${format} store, which Quorate cannot read. Convert it with keytool -importkeystore -deststoretype PKCS12.`,
  )
}
