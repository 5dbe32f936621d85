/** Certificates and revocation lists without key identifiers, as `openssl x509 -req` and `openssl ca -gencrl` make them. */
import { KeyObject, type webcrypto } from 'node:crypto'
import type * as X509 from '@peculiar/x509'
import type { IssuedCertificate } from '../../src/development-ca.ts'
import { inDays } from './credentials-fixture.ts'

await import('reflect-metadata')
export const x509: typeof X509 = await import('@peculiar/x509')

export interface Bare extends IssuedCertificate {
  readonly name: string
  readonly signingKey: webcrypto.CryptoKey
}

export interface BareOptions {
  readonly extensions?: X509.Extension[]
  readonly days?: readonly [from: number, until: number]
  readonly hash?: string
  readonly rsaBits?: number
}

export const authority = (pathLength?: number): X509.Extension =>
  new x509.BasicConstraintsExtension(true, pathLength, true)
export const usage = (role: 'server' | 'client'): X509.Extension =>
  new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[`${role}Auth`]])
export const loopback: X509.Extension = new x509.SubjectAlternativeNameExtension([
  { type: 'ip', value: '127.0.0.1' },
])

/** Every certificate has the serial number 1. Without an issuer, it is self-signed and by default a CA. */
export async function bare(name: string, issuer?: Bare, options: BareOptions = {}): Promise<Bare> {
  const {
    extensions = [issuer ? loopback : authority()],
    days = [-1, 90],
    hash = 'SHA-256',
  } = options
  const rsa = { name: 'RSASSA-PKCS1-v1_5', hash, publicExponent: new Uint8Array([1, 0, 1]) }
  const algorithm = options.rsaBits
    ? { ...rsa, modulusLength: options.rsaBits }
    : { name: 'ECDSA', namedCurve: 'P-256' }
  const { publicKey, privateKey } = await crypto.subtle.generateKey(algorithm, true, [
    'sign',
    'verify',
  ])
  const signingKey = issuer?.signingKey ?? privateKey
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: '01',
    subject: `CN=${name}`,
    issuer: `CN=${issuer?.name ?? name}`,
    notBefore: inDays(days[0]),
    notAfter: inDays(days[1]),
    publicKey,
    signingKey,
    signingAlgorithm: { name: signingKey.algorithm.name, hash },
    extensions,
  })
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString()
  return { name, key, cert: `${certificate.toString('pem')}\n`, signingKey: privateKey }
}

/** @param revokes whether the list has the serial number 1 */
export async function bareList(
  { name, signingKey }: Bare,
  revokes: boolean,
  untilDays = 9,
): Promise<string> {
  const list = await x509.X509CrlGenerator.create({
    issuer: `CN=${name}`,
    thisUpdate: inDays(-2),
    nextUpdate: inDays(untilDays),
    entries: [{ serialNumber: revokes ? '01' : '02', reason: x509.X509CrlReason.keyCompromise }],
    signingAlgorithm: { name: signingKey.algorithm.name, hash: 'SHA-256' },
    signingKey,
  })
  return `${x509.PemConverter.encode(list.rawData, 'X509 CRL')}\n`
}

/** As `openssl x509 -trustout` writes it. @param settings their encoding in hexadecimal */
export function trustedBlock({ cert }: IssuedCertificate, settings: string): string {
  const der = Buffer.from(x509.PemConverter.decodeFirst(cert))
  const bytes = new Uint8Array(Buffer.concat([der, Buffer.from(settings, 'hex')]))
  return `${x509.PemConverter.encode(bytes, 'TRUSTED CERTIFICATE')}\n`
}
