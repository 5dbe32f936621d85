/** The places that connection settings come from: options, environment variables and the properties of Apache's Java client. */
import { readFileSync, statSync } from 'node:fs'
import { decodeConfigText } from '@quorate/config/sources/config-text'
import { parseJvmFlags } from '@quorate/config/sources/jvm-flags'
import { parseZooCfg } from '@quorate/config/sources/zoo-cfg'
import { describeStrayCharacters } from '@quorate/config/values/stray-characters'
import { passwordWarnings } from '@quorate/server/secrets/password-warnings'
import { invalidOptions, unusableFile } from './connection-error.ts'
import type { ConnectionFlags } from './connection-flags.ts'
import type { PasswordFile } from './security-options.ts'

export const variableByPasswordFlag = {
  'tls-password-file': 'QUORATE_TLS_PASSWORD',
  'tls-ca-password-file': 'QUORATE_TLS_CA_PASSWORD',
  'sasl-password-file': 'QUORATE_SASL_PASSWORD',
  'digest-password-file': 'QUORATE_DIGEST_PASSWORD',
} as const

export class SecuritySources {
  readonly flags: ConnectionFlags
  readonly environment: NodeJS.ProcessEnv
  readonly warn: (text: string) => void
  /** As in zkCli.sh, the last value wins: CLIENT_JVMFLAGS, then JVMFLAGS, then the client configuration. */
  readonly properties: Readonly<Record<string, string>>
  /** The files that {@link password} has read, unless they can be read only once, like a pipe. */
  readonly passwordFilesByFlag: Map<string, PasswordFile> = new Map()

  constructor(
    flags: ConnectionFlags,
    environment: NodeJS.ProcessEnv,
    warn: (text: string) => void,
  ) {
    this.flags = flags
    this.environment = environment
    this.warn = warn
    for (const [name, value] of Object.entries(flags))
      if (value === '') throw invalidOptions(`The value of --${name} is empty.`)
    const system = ['CLIENT_JVMFLAGS', 'JVMFLAGS'].flatMap((variable) =>
      parseJvmFlags(environment[variable] ?? '', variable),
    )
    const file = flags['client-configuration']
    const entries =
      file === undefined ? [] : parseZooCfg(readText('client-configuration', file), file)
    this.properties = Object.fromEntries([
      ...system.map(({ name, value }) => [name, value] as const),
      ...entries.map(({ key, value }) => [key, value] as const),
    ])
  }

  /** An empty property counts as absent. */
  property(name: string): string | undefined {
    return this.properties[name] || undefined
  }

  /** Java reads a misspelt value as false, which would silently turn protection off. */
  switch(name: string, otherwise: boolean): boolean {
    const value = this.property(name)?.trim()
    if (value === undefined) return otherwise
    if (/^(?:true|false)$/i.test(value)) return value.toLowerCase() === 'true'
    throw invalidOptions(`Invalid ${name} "${value}": expected true or false.`)
  }

  /**
   * The first line of the option's file, or else its environment variable. Passwords are never arguments, which `ps` shows.
   * Stray characters get a warning here, because a server can only answer that the password is wrong.
   */
  password(flag: keyof typeof variableByPasswordFlag): string | undefined {
    const file = this.flags[flag]
    const variable = variableByPasswordFlag[flag]
    if (file !== undefined) {
      const first = readPassword(flag, file, this.warn)
      if (isRegularFile(file)) this.passwordFilesByFlag.set(flag, passwordFile(flag, file, first))
      return first
    }
    const password = this.environment[variable]
    return password ? checked(password, variable, this.warn) : undefined
  }
}

function passwordFile(flag: string, path: string, first: string): PasswordFile {
  let password = first
  const read = (): string => {
    try {
      if (isRegularFile(path)) password = readPassword(flag, path, () => {}) || password
    } catch {
      // Like a missing or empty file, an unreadable one is probably being replaced. Its last password may still work.
    }
    return password
  }
  return { path, read }
}

function isRegularFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true
}

/** The first line of the file. */
export function readPassword(flag: string, file: string, warn: (text: string) => void): string {
  const text = readText(flag, file)
  for (const warning of passwordWarnings(text, `${file} (--${flag})`, false)) warn(warning)
  const [password] = text.split(/[\r\n]/)
  return checked(password!, `the first line of ${file} (--${flag})`, warn)
}

function checked(password: string, origin: string, warn: (text: string) => void): string {
  const note = describeStrayCharacters(`The password in ${origin}`, password)
  if (note !== undefined) warn(note)
  return password
}

export function readText(flag: string, file: string): string {
  try {
    return decodeConfigText(readFileSync(file))
  } catch (cause) {
    throw unusableFile(`Cannot read --${flag} ${file}: ${(cause as Error).message}.`, cause)
  }
}
