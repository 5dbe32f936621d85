/**
 * The administrator `admin`, whose password is the first line of a file. The file is the first of:
 *
 * 1. `quorate.adminPasswordFile`;
 * 2. `admin-password` in `dataDir`, which a server writes when it creates or joins an ensemble.
 *
 * `DigestAuthenticationProvider.superDigest` replaces both, and a configured X.509 superuser replaces the second. Neither the password
 * nor its hash is in the tree.
 */
import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import type { AdminPasswordStore } from '@quorate/cluster'
import type { ServerConfig } from '@quorate/config'
import { readTextFile } from '@quorate/config/internal'
import type { LogCode } from '@quorate/consensus'
import { digestId } from '@quorate/protocol'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { replicaOptionsOf } from '../lifecycle/server-options.ts'
import type { LogSink } from '../logging/server-log.ts'
import { accessNotice } from './administrator-access.ts'
import { replaceSecretFile } from './secret-file.ts'

const userName = 'admin'
const passwordLengthMax = 256

export class Administrator implements AdminPasswordStore {
  readonly #config: ServerConfig
  /** Undefined if the configuration leaves no place for this administrator. */
  readonly #path: string | undefined
  /** The file in `dataDir`, unless the server does not join or has a configured superuser. */
  readonly #storedPath: string | undefined
  #password: string | undefined

  /** @throws ServerError SECURITY_UNUSABLE */
  constructor(config: ServerConfig) {
    const { adminPasswordFile, superDigest, x509SuperUser } = config
    const isStored = config.join !== undefined && (superDigest ?? x509SuperUser) === undefined
    this.#storedPath = isStored ? resolve(config.dataDir, 'admin-password') : undefined
    this.#config = config
    this.#path = config.isDigestAuthEnabled ? (adminPasswordFile ?? this.#storedPath) : undefined
    if (this.#path === undefined) return
    this.#password = readPassword(this.#path)
    if (this.#password === undefined && adminPasswordFile !== undefined)
      throw unusable(`${this.#path} does not exist.`)
  }

  /** The digest identity of the superuser: the configured one, or that of this password. */
  get superDigest(): string | undefined {
    if (this.#password === undefined) return this.#config.superDigest
    return digestId(`${userName}:${this.#password}`, replicaOptionsOf(this.#config).platform)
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

  /** Logs why no administrator can use the admin server, if none can. */
  checkAccess(log: LogSink<LogCode>): void {
    const notice = accessNotice(this.#config, this.#storedPath)
    if (notice !== undefined) log.write(notice)
  }

  /** Logs where the password is, or why it cannot be used. */
  report(log: LogSink<LogCode>): void {
    this.checkAccess(log)
    if (this.#password === undefined) return
    log.write({
      level: 'info',
      code: 'ADMINISTRATOR_READY',
      message: `The administrator is the user ${userName}, with the password in ${this.#path}.`,
      fields: { user: userName, file: this.#path! },
    })
  }

  #write(password: string): void {
    if (this.#path === undefined || this.#config.adminPasswordFile !== undefined) return
    replaceSecretFile(this.#path, `${password}\n`)
    this.#password = password
  }
}

/** @returns undefined if the file does not exist */
function readPassword(path: string): string | undefined {
  let text: string | undefined
  try {
    text = readTextFile(path)
  } catch (error) {
    throw unusable((error as Error).message)
  }
  // The commands read a password file in the same way.
  const password = text?.split(/[\r\n]/, 1)[0]
  if (password === undefined || (password.trim() !== '' && password.length <= passwordLengthMax))
    return password
  throw unusable(`The first line of ${path} must have 1 to ${passwordLengthMax} characters.`)
}

function unusable(problem: string): ServerError {
  return new ServerError(
    'SECURITY_UNUSABLE',
    ExitCode.invalidInvocation,
    `Cannot use the administrator's password file. ${problem} Copy the file from another member, or create one with: openssl rand -hex 16`,
  )
}

export function generatePassword(): string {
  return randomBytes(16).toString('hex')
}
