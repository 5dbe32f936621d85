/** Distinguished names as Java's `X500Principal.getName()` formats them. `x509` ACLs store this text, so it must match exactly. */
import type { X509Certificate } from 'node:crypto'
import { type Asn1, subjectOf } from '@quorate/client/node/certificates/asn1'

/** The keywords of RFC 2253. Any other attribute, such as emailAddress, is written as its OID and its encoding in hexadecimal. */
const keywords = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])

/** UTF8String, PrintableString, TeletexString, IA5String, GeneralString and BMPString. Java 17 decodes them all as UTF-8. */
const stringTags = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1e])

/** The subject of a certificate, such as `CN=app,O=Example\, Inc.,C=US`. */
export function javaDistinguishedName(certificate: X509Certificate): string {
  return javaName(subjectOf(certificate.raw))
}

export function javaName(name: Asn1): string {
  return name.children
    .map((relativeName) => relativeName.children.map(attributeText).join('+'))
    .toReversed()
    .join(',')
}

function attributeText(attribute: Asn1): string {
  const { objectId } = attribute.at(0)
  const value = attribute.at(1)
  const keyword = keywords.get(objectId)
  return keyword !== undefined && stringTags.has(value.tag)
    ? `${keyword}=${escaped(value.content.toString())}`
    : `${keyword ?? objectId}=#${value.encoded.toString('hex')}`
}

function escaped(value: string): string {
  const text = value.replaceAll(/[,=+<>#;"\\]/g, String.raw`\$&`).replaceAll('\0', String.raw`\00`)
  const first = text.search(/[^ \r]/)
  const last = text.split('').findLastIndex((char) => char !== ' ' && char !== '\r')
  return text.replaceAll(/[ \r]/g, (blank, at: number) =>
    at < first || at > last ? `\\${blank}` : blank,
  )
}
