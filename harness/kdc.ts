/** A real Kerberos KDC (MIT, Debian's `krb5-kdc`) on loopback, with its own realm in a temporary directory. */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ChildProgram } from './child-program.ts'
import { eventually } from './wait.ts'
import { freePort } from './ports.ts'
import { installKerberos } from './install.ts'

export class Kdc {
  readonly realm = 'QUORATE.TEST'
  readonly directory: string = mkdtempSync(join(tmpdir(), 'quorate-kdc-'))
  /** The `krb5.conf` of the realm, for `KRB5_CONFIG` and `java.security.krb5.conf`. */
  readonly configFile: string = join(this.directory, 'krb5.conf')
  #program: ChildProgram | undefined
  #fileCount = 0

  static async start(): Promise<Kdc> {
    installKerberos()
    const kdc = new Kdc()
    try {
      await kdc.#start()
    } catch (error) {
      await kdc.stop()
      throw error
    }
    return kdc
  }

  /**
   * Creates principals with random keys, such as `alice` or `zookeeper/localhost`.
   * @returns a new keytab that holds all of them
   */
  async addPrincipals(...names: readonly string[]): Promise<string> {
    const keytab = join(this.directory, `${++this.#fileCount}.keytab`)
    for (const name of names) {
      await this.admin('addprinc', '-randkey', name)
      await this.admin('ktadd', '-norandkey', '-k', keytab, name)
    }
    return keytab
  }

  /** Runs one command of `kadmin.local`. */
  admin(...args: readonly string[]): Promise<void> {
    return this.#run('/usr/sbin/kadmin.local', args)
  }

  /** Logs in with `kinit`. @returns a new ticket cache */
  async ticketCache(name: string, keytab: string, ...flags: readonly string[]): Promise<string> {
    const cache = join(this.directory, `${++this.#fileCount}.cache`)
    await this.#run('/usr/bin/kinit', [...flags, '-k', '-t', keytab, '-c', cache, name])
    return cache
  }

  /** @returns a copy of `configFile` with every line indented, which Java reads and the MIT library on its own does not */
  indentedConfigFile(): string {
    const path = join(this.directory, 'indented.conf')
    writeFileSync(path, readFileSync(this.configFile, 'utf8').replaceAll(/^/gm, '  '))
    return path
  }

  /** The text of a JAAS section that logs in from a keytab. */
  jaasSection(section: string, name: string, keytab: string): string {
    return `${section} {
  com.sun.security.auth.module.Krb5LoginModule required
  useKeyTab=true
  keyTab="${keytab}"
  storeKey=true
  useTicketCache=false
  principal="${name}@${this.realm}";
};
`
  }

  /** Makes the KDC stop responding until {@link resume}. */
  async suspend(): Promise<void> {
    await this.#program?.suspend()
  }

  resume(): void {
    this.#program?.signal('SIGCONT')
  }

  async stop(): Promise<void> {
    await this.#program?.kill()
    rmSync(this.directory, { recursive: true, force: true })
  }

  get #environment(): Record<string, string> {
    return { KRB5_CONFIG: this.configFile, KRB5_KDC_PROFILE: join(this.directory, 'kdc.conf') }
  }

  async #start(): Promise<void> {
    this.#writeConfiguration(`127.0.0.1:${await freePort()}`)
    await this.#run('/usr/sbin/kdb5_util', ['create', '-s', '-P', randomBytes(16).toString('hex')])
    const program = await ChildProgram.start({
      command: '/usr/sbin/krb5kdc',
      args: ['-n'],
      environment: this.#environment,
      logFile: join(this.directory, 'kdc.log'),
    })
    this.#program = program
    await eventually(
      { what: 'the KDC to start', timeoutMs: 20_000, explain: () => program.logTail() },
      () => program.logTail().includes('commencing operation') || undefined,
    )
  }

  #writeConfiguration(address: string): void {
    writeFileSync(
      this.configFile,
      `[libdefaults]
  default_realm = ${this.realm}
  default_ccache_name = FILE:${this.directory}/default.cache
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  ${this.realm} = {
    kdc = ${address}
  }
`,
    )
    writeFileSync(
      join(this.directory, 'kdc.conf'),
      `[kdcdefaults]
  kdc_listen = ${address}
  kdc_tcp_listen = ${address}
[realms]
  ${this.realm} = {
    database_name = ${this.directory}/principals
    key_stash_file = ${this.directory}/stash
    max_renewable_life = 1d
    supported_enctypes = aes256-cts-hmac-sha1-96:normal
  }
[logging]
  default = STDERR
`,
    )
  }

  async #run(command: string, args: readonly string[]): Promise<void> {
    const env = { ...process.env, ...this.#environment }
    await promisify(execFile)(command, args, { env, timeout: 30_000 })
  }
}
