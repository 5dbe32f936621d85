/**
 * A directory with a development CA and the key stores that it has issued. Private keys are readable only by their owner.
 *
 *     ca.pem            the CA's certificate, which is the trust store
 *     ca-key.pem        the CA's private key
 *     server-NAME.pem   a server's key store: private key and certificate
 *     client-NAME.pem   a client's key store
 *     client-NAME.p12   the same for a browser, encrypted
 */
import { randomBytes, X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join, resolve } from 'node:path'
import { DevelopmentCa, type IssueOptions } from '@quorate/security/development-ca'
import { CertificateError } from './certificate-error.ts'

export const trustStoreName = 'ca.pem'
export const authorityKeyName = 'ca-key.pem'

export type KeyStoreOutcome = 'created' | 'renewed' | 'kept'

/** Certificates are renewed this long before they expire, which is also when servers start to warn about the expiry. */
const renewalMs = 30 * 86_400_000

export function keyStoreName(kind: 'server' | 'client', name: string): string {
  return `${kind}-${name.replaceAll(':', '_').replaceAll('*', '_')}.pem`
}

export function hasAuthority(directory: string): boolean {
  return [trustStoreName, authorityKeyName].some((name) => existsSync(join(directory, name)))
}

export class CertificateDirectory {
  readonly path: string
  readonly #ca: DevelopmentCa

  private constructor(path: string, ca: DevelopmentCa) {
    this.path = path
    this.#ca = ca
  }

  /** Creates the directory and its CA if they do not exist. @throws CertificateError */
  static async open(directory: string): Promise<CertificateDirectory> {
    const path = resolve(directory)
    const certFile = join(path, trustStoreName)
    const keyFile = join(path, authorityKeyName)
    if (hasAuthority(path)) return new CertificateDirectory(path, loadAuthority(certFile, keyFile))
    const created = new CertificateDirectory(path, await DevelopmentCa.create())
    created.write(authorityKeyName, created.#ca.key, 0o600)
    created.write(trustStoreName, created.#ca.cert, 0o644)
    return created
  }

  /** @param hosts the names and addresses by which clients and peers reach the server */
  ensureServer(name: string, hosts: readonly string[]): Promise<KeyStoreOutcome> {
    return this.#ensure(keyStoreName('server', name), { name, hosts })
  }

  /** A client's certificate cannot be used to act as a server. */
  ensureClient(name: string): Promise<KeyStoreOutcome> {
    return this.#ensure(keyStoreName('client', name), { name, usage: ['client'] })
  }

  /** Call it after {@link ensureClient}. Each call replaces the file. */
  async writeForBrowser(
    name: string,
  ): Promise<{ readonly file: string; readonly password: string }> {
    const store = keyStoreName('client', name)
    const file = store.replace(/pem$/, 'p12')
    const password = randomBytes(12).toString('hex')
    const pem = readFileSync(join(this.path, store), 'utf8')
    this.write(file, await DevelopmentCa.toPkcs12(pem, `Quorate ${name}`, password), 0o600)
    return { file, password }
  }

  /** Replaces a file atomically, so that a running server never reloads half of it. */
  write(name: string, content: string | Uint8Array, mode: number): void {
    const file = join(this.path, name)
    const temporary = `${file}.tmp`
    try {
      mkdirSync(this.path, { recursive: true, mode: 0o700 })
      rmSync(temporary, { force: true })
      writeFileSync(temporary, content, { mode, flag: 'wx', flush: true })
      renameSync(temporary, file)
    } catch (cause) {
      throw new CertificateError(
        'CERTIFICATE_DIRECTORY_UNUSABLE',
        `Cannot write ${file} (${(cause as Error).message}). Choose a directory that you can write to.`,
        { cause },
      )
    }
  }

  async #ensure(name: string, options: IssueOptions): Promise<KeyStoreOutcome> {
    const file = join(this.path, name)
    const existing = existsSync(file) ? this.#ownCertificate(file) : undefined
    if (existing !== undefined && isCurrent(existing, options.hosts ?? [])) return 'kept'
    const { key, cert } = await this.#ca.issue(options)
    this.write(name, key + cert, 0o600)
    return existing === undefined ? 'created' : 'renewed'
  }

  #ownCertificate(file: string): X509Certificate {
    let reason = `it was not issued by the CA in ${this.path}`
    let cause: unknown
    try {
      const certificate = new X509Certificate(readFileSync(file))
      if (certificate.verify(new X509Certificate(this.#ca.cert).publicKey)) return certificate
    } catch (error) {
      cause = error
      reason = `it cannot be read as a certificate (${(error as Error).message})`
    }
    throw new CertificateError(
      'CERTIFICATE_FOREIGN',
      `${file} will not be overwritten, because ${reason}. Move it away and run the command again.`,
      { cause },
    )
  }
}

function loadAuthority(certFile: string, keyFile: string): DevelopmentCa {
  try {
    const cert = readFileSync(certFile, 'utf8')
    const key = readFileSync(keyFile, 'utf8')
    const { validToDate } = new X509Certificate(cert)
    if (validToDate.getTime() < Date.now())
      throw new Error(`It expired on ${validToDate.toISOString().slice(0, 10)}`)
    return DevelopmentCa.load({ cert, key })
  } catch (cause) {
    throw new CertificateError(
      'CERTIFICATE_AUTHORITY_UNUSABLE',
      `Cannot use the CA in ${certFile} and ${keyFile}: ${(cause as Error).message.replace(/\.$/, '')}. Restore both files, or move the directory away to create a new CA.`,
      { cause },
    )
  }
}

function isCurrent(certificate: X509Certificate, hosts: readonly string[]): boolean {
  const covers = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined
  return certificate.validToDate.getTime() - Date.now() > renewalMs && hosts.every(covers)
}
