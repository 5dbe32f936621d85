/** A certificate authority for development and tests. It issues ECDSA P-256 certificates and revocation lists as PEM. */
import { createPrivateKey, KeyObject, type webcrypto, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type * as X509 from '@peculiar/x509'

export interface CertificateOptions {
  /**
   * A common name, or a distinguished name as Java and RFC 2253 write it, with the most specific part first:
   * `CN=app,O=Example`. A backslash escapes a comma in a value.
   */
  readonly name: string
  /** Default: one hour ago, which allows for clock skew. */
  readonly notBefore?: Date
  /** Default: in one year, or in ten years for an authority. */
  readonly notAfter?: Date
}

export interface IssueOptions extends CertificateOptions {
  /** Host names and IP addresses, which become subject alternative names. */
  readonly hosts?: readonly string[]
  /** The extended key usage. Default: both, which a member of an ensemble needs. */
  readonly usage?: readonly ('server' | 'client')[]
}

/** A certificate and its private key, as PEM. */
export interface IssuedCertificate {
  /** The certificate, followed by those of any intermediate authorities. */
  readonly cert: string
  /** Unencrypted PKCS #8. */
  readonly key: string
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const hourMs = 3_600_000
const yearMs = 365 * 24 * hourMs

export class DevelopmentCa {
  /** The authority's own certificate, as PEM. A root's certificate is the content of a trust store. */
  readonly cert: string
  /** The authority's private key, as PEM. */
  readonly key: string
  /** The intermediate certificates that follow each issued certificate. */
  readonly #chain: string

  private constructor({ cert, key }: IssuedCertificate, chain: string) {
    this.cert = cert
    this.key = key
    this.#chain = chain
  }

  /** Creates a root authority with a new key. */
  static async create(options: Partial<CertificateOptions> = {}): Promise<DevelopmentCa> {
    const name = options.name ?? `Quorate development CA ${crypto.randomUUID().slice(0, 8)}`
    return new DevelopmentCa(await certify({ ...options, name }, 'authority', undefined), '')
  }

  /** Restores a root authority from its `cert` and `key`. @throws Error if they are not an authority's matching P-256 pair */
  static load(saved: IssuedCertificate): DevelopmentCa {
    const certificate = new X509Certificate(saved.cert)
    const key = createPrivateKey(saved.key)
    if (!certificate.ca) throw new Error('The certificate is not a CA certificate.')
    if (!certificate.checkPrivateKey(key))
      throw new Error('The private key does not match the CA certificate.')
    if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
      throw new Error('The key of a development CA must be an ECDSA P-256 key.')
    return new DevelopmentCa(saved, '')
  }

  /**
   * Packs an issued certificate and its key for a browser, as an encrypted PKCS12 file.
   * @param pem the key and the certificate
   * @param name what the browser calls the certificate
   */
  static async toPkcs12(pem: string, name: string, password: string): Promise<Uint8Array> {
    return await (await import('./key-stores/write-pkcs12.ts')).writePkcs12(pem, name, password)
  }

  async issue(options: IssueOptions): Promise<IssuedCertificate> {
    const { cert, key } = await certify(options, 'leaf', this)
    return { cert: cert + this.#chain, key }
  }

  /** Creates an intermediate authority that this one has signed. */
  async intermediate(options: CertificateOptions): Promise<DevelopmentCa> {
    const issued = await certify(options, 'authority', this)
    return new DevelopmentCa(issued, issued.cert + this.#chain)
  }

  /** A certificate revocation list that revokes these certificates, as PEM. It is valid for a year by default. */
  async crl(
    revoked: readonly Pick<IssuedCertificate, 'cert'>[],
    nextUpdate: Date = new Date(Date.now() + yearMs),
  ): Promise<string> {
    const x509 = await library()
    const thisUpdate = new Date(Math.min(Date.now(), nextUpdate.getTime()) - hourMs)
    const list = await x509.X509CrlGenerator.create({
      issuer: new x509.X509Certificate(this.cert).subjectName,
      thisUpdate,
      nextUpdate,
      entries: revoked.map(({ cert }) => ({
        serialNumber: new X509Certificate(cert).serialNumber,
        revocationDate: thisUpdate,
        reason: x509.X509CrlReason.keyCompromise,
      })),
      signingAlgorithm: algorithm,
      signingKey: await signingKeyOf(this),
    })
    return `${x509.PemConverter.encode(list.rawData, 'X509 CRL')}\n`
  }
}

/** Creates a key and its certificate, which is self-signed if there is no issuer. */
async function certify(
  options: IssueOptions,
  kind: 'authority' | 'leaf',
  issuer: IssuedCertificate | undefined,
): Promise<IssuedCertificate> {
  const x509 = await library()
  const keys = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
  const subject = new x509.Name(nameParts(options.name))
  const parent = issuer && new x509.X509Certificate(issuer.cert)
  const notAfter = options.notAfter ?? new Date(Date.now() + (kind === 'leaf' ? 1 : 10) * yearMs)
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: parent?.subjectName ?? subject,
    notBefore: options.notBefore ?? new Date(Math.min(Date.now(), notAfter.getTime()) - hourMs),
    notAfter,
    publicKey: keys.publicKey,
    signingKey: issuer === undefined ? keys.privateKey : await signingKeyOf(issuer),
    signingAlgorithm: algorithm,
    extensions: [
      ...(kind === 'leaf' ? leafExtensions(x509, options) : authorityExtensions(x509)),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(parent?.publicKey ?? keys.publicKey),
    ],
  })
  return {
    cert: `${certificate.toString('pem')}\n`,
    key: KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

function authorityExtensions(x509: typeof X509): X509.Extension[] {
  return [
    new x509.BasicConstraintsExtension(true, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ]
}

function leafExtensions(x509: typeof X509, options: IssueOptions): X509.Extension[] {
  const { hosts = [], usage = ['server', 'client'] } = options
  const names = hosts.map((value): X509.JsonGeneralName => ({
    type: isIP(value) === 0 ? 'dns' : 'ip',
    value,
  }))
  const purposes = usage.map((side) => x509.ExtendedKeyUsage[`${side}Auth`])
  return [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    ...(purposes.length > 0 ? [new x509.ExtendedKeyUsageExtension(purposes)] : []),
    ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
  ]
}

/** The parts of a name in the order of the certificate, which is the reverse of the written order. */
function nameParts(name: string): X509.JsonName {
  if (!name.includes('=')) return [{ CN: [name] }]
  return Array.from(name.matchAll(/\s*([^=,]+)=((?:\\.|[^\\,])*)/g), ([, type, value]) => ({
    [type!]: [value!.replaceAll(/\\(.)/g, '$1')],
  })).toReversed()
}

function signingKeyOf({ key }: IssuedCertificate): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' })
  return crypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign'])
}

async function library(): Promise<typeof X509> {
  // The library needs this polyfill to be loaded first.
  await import('reflect-metadata')
  return import('@peculiar/x509')
}
