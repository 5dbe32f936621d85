/** The certificates and the JAAS file of a secured test server. They are in a temporary directory until the server is closed. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { loopback, type Settings } from './server-settings.ts'

/** The security options of {@link startServer} and {@link startEnsemble}. */
export interface SecurityOptions {
  /** Accepts only mutual TLS, from clients and between members, with certificates from a new CA. */
  readonly tls?: boolean
  /** Enables SASL DIGEST-MD5 for these users, given as `{ name: password }`. */
  readonly saslUsers?: Readonly<Record<string, string>>
}

/** What a client needs to connect with mutual TLS, as PEM text. It is a valid `tls` option of `new ZooKeeper`. */
export interface TestCertificate {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export class TestSecurity {
  /** The identity `CN=client`, if TLS is on. */
  clientTls: TestCertificate | undefined
  firstUser: { readonly username: string; readonly password: string } | undefined
  #settings: Settings = {}
  #ca: DevelopmentCa | undefined
  #directory: string | undefined

  static async create(options: SecurityOptions, hasPeers: boolean): Promise<TestSecurity> {
    for (const [name, password] of Object.entries(options.saslUsers ?? {}))
      if (typeof password !== 'string' || password.includes('${'))
        throw new RangeError(
          `The password of "${name}" in saslUsers must be a string without "\${", which JAAS reads as a property.`,
        )
    const security = new TestSecurity()
    if (options.tls === true) await security.#enableTls(hasPeers)
    if (options.saslUsers !== undefined) security.#enableSasl(options.saslUsers)
    return security
  }

  /** Lines for zoo.cfg, other than the client port. */
  get settings(): Settings {
    return this.#settings
  }

  async certificate(name: string): Promise<TestCertificate> {
    if (this.#ca === undefined)
      throw new Error('TLS is off, so there is no CA. Start the server with { tls: true }.')
    return { ca: this.#ca.cert, ...(await this.#ca.issue({ name, usage: ['client'] })) }
  }

  close(): void {
    if (this.#directory !== undefined) rmSync(this.#directory, { recursive: true, force: true })
  }

  async #enableTls(hasPeers: boolean): Promise<void> {
    this.#ca = await DevelopmentCa.create()
    this.clientTls = await this.certificate('client')
    const { key, cert } = await this.#ca.issue({ name: 'server', hosts: [loopback, 'localhost'] })
    const keyStore = this.#write('server.pem', key + cert)
    const trustStore = this.#write('ca.pem', this.#ca.cert)
    const stores = (prefix: string): Settings => ({
      [`${prefix}keyStore.location`]: keyStore,
      [`${prefix}trustStore.location`]: trustStore,
    })
    this.#settings = {
      ...stores('ssl.'),
      ...(hasPeers && { sslQuorum: 'true', ...stores('ssl.quorum.') }),
    }
  }

  #enableSasl(users: Readonly<Record<string, string>>): void {
    const options = Object.entries(users).map(
      ([name, password]) => `${quoted(`user_${name}`)}=${quoted(password)}`,
    )
    const [first] = Object.entries(users)
    this.firstUser = first && { username: first[0], password: first[1] }
    const module = 'org.apache.zookeeper.server.auth.DigestLoginModule'
    this.#settings = {
      ...this.#settings,
      'authProvider.sasl': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'java.security.auth.login.config': this.#write(
        'jaas.conf',
        `Server { ${module} required ${options.join(' ')}; };\n`,
      ),
    }
  }

  /** @returns the file's path, escaped for zoo.cfg */
  #write(name: string, text: string): string {
    this.#directory ??= mkdtempSync(join(tmpdir(), 'quorate-testkit-'))
    const path = join(this.#directory, name)
    writeFileSync(path, text, { mode: 0o600 })
    return path.replaceAll('\\', '\\\\')
  }
}

function quoted(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
}
