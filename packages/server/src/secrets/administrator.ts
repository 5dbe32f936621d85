/**
 * The administrator `admin`, whose password is the first line of a file. The file is the first of:
 *
 * 1. `quorate.adminPasswordFile`;
 * 2. `admin-password` in `dataDir`, which the server generates or gets from another member.
 *
 * `DigestAuthenticationProvider.superDigest` replaces both, and a configured X.509 superuser replaces the second. Neither the password
 * nor its hash is in the tree.
 */
import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import type { AdminPasswordStore } from '@quorate/cluster/join/enrolment'
import type { ServerConfig } from '@quorate/config/server-config'
import { decodeConfigText } from '@quorate/config/sources/config-text'
import { describeStrayCharacters } from '@quorate/config/values/stray-characters'
import { digestIdBy } from '@quorate/protocol/client/digest-auth'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { replicaOptionsOf } from '../lifecycle/server-options.ts'
import type { LogSink } from '../logging/server-log.ts'
import { accessNotice } from './administrator-access.ts'
import type { Offer } from './offer.ts'
import { passwordWarnings } from './password-warnings.ts'
import {
  realSecretDisk,
  replaceSecretFile,
  reportDamagedSecret,
  type SecretDisk,
} from './secret-file.ts'

const userName = 'admin'
const passwordLengthMax = 256

export class Administrator implements AdminPasswordStore {
  readonly #config: ServerConfig
  readonly #disk: SecretDisk
  /** Undefined if the configuration leaves no place for this administrator. */
  readonly path: string | undefined
  /** The file in `dataDir`, unless the server has a configured superuser. */
  readonly #storedPath: string | undefined
  readonly #wasDamaged: boolean = false
  #password: string | undefined
  #digest: string | undefined
  #warnings: readonly string[] = []
  #isUnsaved = false
  #hasReported = false

  /** @throws ServerError SECURITY_UNUSABLE */
  constructor(config: ServerConfig, disk: SecretDisk = realSecretDisk) {
    const { adminPasswordFile, superDigest, x509SuperUser } = config
    const isStored = (superDigest ?? x509SuperUser) === undefined
    this.#storedPath = isStored ? resolve(config.dataDir, 'admin-password') : undefined
    this.#config = config
    this.#disk = adminPasswordFile === undefined ? disk : realSecretDisk
    this.path = config.isDigestAuthEnabled ? (adminPasswordFile ?? this.#storedPath) : undefined
    if (this.path === undefined) return
    const text = readText(this.#disk, this.path)
    this.#wasDamaged = this.#isGenerated && text !== undefined && isBlank(text)
    if (text !== undefined && !this.#wasDamaged) this.#use(parse(text, this.path))
    else if (adminPasswordFile !== undefined) throw unusable(`${this.path} does not exist.`)
  }

  /** The digest identity of the superuser: the configured one, or that of this password. */
  get superDigest(): string | undefined {
    return this.#digest ?? this.#config.superDigest
  }

  /** The password in the form in which the join protocol carries it. */
  get passwordHex(): string | undefined {
    return this.#password && Buffer.from(this.#password).toString('hex')
  }

  create(): void {
    if (this.#password === undefined) this.#write(generatePassword())
  }

  store(passwordHex: string): void {
    this.#write(Buffer.from(passwordHex, 'hex').toString())
  }

  /** The password in the data directory, or else a new proposal. Undefined if the configuration names the administrator. */
  offer(): Offer | undefined {
    if (!this.#isGenerated) return undefined
    return this.#password === undefined
      ? { value: generatePassword(), createdAtMs: Date.now(), isProposal: true }
      : { value: this.#password, createdAtMs: 0, isProposal: false }
  }

  /** Uses the password that the members have chosen, unless a reload has brought one meanwhile. {@link save} then stores it. */
  adopt(password: string): void {
    if (this.#password !== undefined) return
    this.#use({ password, warnings: [] })
    this.#isUnsaved = true
  }

  async save(log: LogSink): Promise<void> {
    if (!this.#isUnsaved) return
    await this.#disk.save(this.path!, `${this.#password}\n`)
    this.#isUnsaved = false
    this.#reportPath(log)
  }

  /** Checks the file's content for a reload. There is no `apply` if the password is the same. @throws ServerError SECURITY_UNUSABLE */
  plan(bytes: Uint8Array): { readonly warnings: readonly string[]; readonly apply?: () => void } {
    const text = decodeConfigText(bytes)
    const path = this.path!
    const { password, warnings } = parse(text, path)
    if (password === this.#password) return { warnings }
    // The start of a password, or the zeros that a crash leaves, would be easy to guess.
    if (password.includes('\0') || (text === password && passwordWarnings(text, path).length > 0))
      throw unusable(
        `${path} seems half-written: it has NUL characters, or a short password without a line break.`,
      )
    return { warnings, apply: () => this.#use({ password, warnings }) }
  }

  /** Logs why no administrator can use the admin server, if none can, and the doubts about the password. */
  checkAccess(log: LogSink): void {
    const notice = accessNotice(this.#config)
    if (notice !== undefined) log.write(notice)
    if (this.#wasDamaged) reportDamagedSecret(log, this.path!)
    for (const message of this.#warnings)
      log.write({ level: 'warn', code: 'ADMINISTRATOR_PASSWORD_WEAK', message })
  }

  /** Logs where the password is, or why it cannot be used. */
  report(log: LogSink): void {
    this.checkAccess(log)
    if (this.#password !== undefined && !this.#isUnsaved) this.#reportPath(log)
  }

  get #isGenerated(): boolean {
    return this.path !== undefined && this.#config.adminPasswordFile === undefined
  }

  #reportPath(log: LogSink): void {
    if (this.#hasReported) return
    this.#hasReported = true
    log.write({
      level: 'info',
      code: 'ADMINISTRATOR_READY',
      message: `The administrator is the user ${userName}, with the password in ${this.path}.`,
      fields: { user: userName, file: this.path! },
    })
  }

  #write(password: string): void {
    if (!this.#isGenerated) return
    replaceSecretFile(this.path!, `${password}\n`)
    this.#use({ password, warnings: passwordWarnings(password, this.path!) })
  }

  #use({ password, warnings }: ReturnType<typeof parse>): void {
    this.#password = password
    this.#warnings = warnings
    this.#digest = digestIdBy(replicaOptionsOf(this.#config).digestHash, `${userName}:${password}`)
  }
}

/** @returns undefined if the file does not exist */
function readText(disk: SecretDisk, path: string): string | undefined {
  try {
    return disk.read(path)
  } catch (error) {
    throw unusable((error as Error).message, { cause: error })
  }
}

function parse(text: string, path: string): { password: string; warnings: readonly string[] } {
  // The commands read a password file in the same way.
  const password = text.split(/[\r\n]/, 1)[0]!
  const stray = describeStrayCharacters(`The password in ${path}`, password)
  if (isAdministratorPassword(password))
    return { password, warnings: passwordWarnings(text, path).concat(stray ?? []) }
  throw unusable(
    `The first line of ${path} must have 1 to ${passwordLengthMax} characters, and not only spaces or NULs.`,
  )
}

export function isAdministratorPassword(value: unknown): boolean {
  const isLine = typeof value === 'string' && !/[\r\n]/.test(value)
  return isLine && !isBlank(value) && value.length <= passwordLengthMax
}

/** A crash or a bad disk can leave a file empty, or filled with zeros. */
function isBlank(text: string): boolean {
  return text.replaceAll('\0', '').trim() === ''
}

function unusable(problem: string, options?: ErrorOptions): ServerError {
  return new ServerError(
    'SECURITY_UNUSABLE',
    ExitCode.invalidInvocation,
    `Cannot use the administrator's password file. ${problem} Copy the file from another member, or create one with: openssl rand -hex 16`,
    options,
  )
}

export function generatePassword(): string {
  return randomBytes(16).toString('hex')
}
