/**
 * The admin ports and the administrator of `quorate ensemble`. They are passed to the servers as arguments instead of being written to
 * zoo.cfg, so that they also apply to a file that was edited or reconfigured. The user's own settings take precedence.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { decodeConfigText } from '@quorate/config/sources/config-text'
import { passwordWarnings } from '@quorate/server/secrets/password-warnings'
import { EnsembleError } from './ensemble-error.ts'
import type { EnsembleFolder } from './ensemble-folder.ts'
import type { EnsemblePlan, MemberPlan } from './ensemble-plan.ts'
import { anyServicePort, conventionalClientPort } from './plan-choice.ts'
import { loopback, PortChoice } from './port-choice.ts'
import { isSetByUser } from './user-settings.ts'

const conventionalAdminPort = 8_080
const administratorName = 'admin'
const administratorKeys = ['DigestAuthenticationProvider.', 'quorate.adminPasswordFile']
const portKeys = ['enableServer', 'serverPort', 'serverAddress', 'forceHttps'].map(
  (name) => `admin.${name}`,
)

export class EnsembleAdmin {
  readonly #folder: EnsembleFolder
  readonly #plan: EnsemblePlan
  readonly #portById: ReadonlyMap<number, number>
  /** The key and the value that give a server the administrator. */
  readonly login: readonly [string, string]

  /** @throws EnsembleError */
  static async prepare(
    folder: EnsembleFolder,
    plan: EnsemblePlan,
    warn: (text: string) => void,
  ): Promise<EnsembleAdmin> {
    const ports = new PortChoice()
    const portById = new Map<number, number>()
    try {
      for (const { clientPort, quorumPort, electionPort } of plan.members)
        for (const port of [clientPort, quorumPort, electionPort]) await ports.take(port)
      for (const member of plan.members) {
        const { directory } = folder.filesOf(member)
        if (portKeys.some((key) => isSetByUser(key, directory))) continue
        portById.set(member.id, await adminPortOf(member, ports))
      }
    } finally {
      await ports.release()
    }
    return new EnsembleAdmin(folder, plan, portById, warn)
  }

  private constructor(
    folder: EnsembleFolder,
    plan: EnsemblePlan,
    portById: ReadonlyMap<number, number>,
    warn: (text: string) => void,
  ) {
    this.#folder = folder
    this.#plan = plan
    this.#portById = portById
    const file = resolve(this.#passwordFile)
    const password = keepPassword(file, warn)
    // A server follows the file at a reload, but would keep white space around the password.
    this.login =
      decodeConfigText(readFileSync(file)).split(/[\r\n]/)[0] === password
        ? ['quorate.adminPasswordFile', file]
        : ['DigestAuthenticationProvider.superDigest', digestId(`${administratorName}:${password}`)]
  }

  get ports(): Iterable<number> {
    return this.#portById.values()
  }

  /** Undefined if the user has configured the member's admin port. */
  urlOf({ id }: MemberPlan): string | undefined {
    const port = this.#portById.get(id)
    return port === undefined ? undefined : `http://${loopback}:${port}`
  }

  /** Arguments for `quorate server`. */
  argumentsOf(member: MemberPlan): readonly string[] {
    const { members, tls } = this.#plan
    const { directory } = this.#folder.filesOf(member)
    const port = this.#portById.get(member.id)
    const urls = members.flatMap((each) => {
      const url = this.urlOf(each)
      return url === undefined ? [] : `${each.id}=${url}`
    })
    const settings = Object.entries({
      ...(port !== undefined && {
        'admin.serverPort': port,
        'quorate.admin.memberUrls': urls.join(','),
        // Browsers do not trust the development CA, so plain HTTP stays available.
        ...(tls && { 'admin.portUnification': true }),
      }),
      ...(this.#hasAdministrator(member) && Object.fromEntries([this.login])),
      ...(isSetByUser('quorate.partitions', directory) && {
        'quorate.partitions.requireAdministrator': false,
      }),
    })
    return settings.flatMap(([key, value]) =>
      isSetByUser(key, directory) ? [] : ['--set', `${key}=${value}`],
    )
  }

  /** Lines that tell the user where the console is and how to log in. */
  describe(): readonly string[] {
    const { members, tls } = this.#plan
    const url = members.map((member) => this.urlOf(member)).find((each) => each !== undefined)
    const lines = url === undefined ? [] : [`console: ${url}${tls ? ' (login required)' : ''}`]
    if (members.every((member) => this.#hasAdministrator(member)))
      lines.push(`administrator: user ${administratorName}, password in ${this.#passwordFile}`)
    return lines
  }

  get #passwordFile(): string {
    return join(this.#folder.path, 'admin-password')
  }

  #hasAdministrator(member: MemberPlan): boolean {
    const { directory } = this.#folder.filesOf(member)
    return !administratorKeys.some((key) => isSetByUser(key, directory))
  }
}

/** Prefers 8080 and up only with the default client ports. Other ensembles usually belong to tests, which would compete for 8080. */
function adminPortOf({ id, clientPort }: MemberPlan, ports: PortChoice): Promise<number> {
  const offset = id - 1
  const isConventional = clientPort === conventionalClientPort + offset
  return isConventional
    ? ports.takeAny(conventionalAdminPort + offset)
    : ports.reserve(anyServicePort)
}

/** Reads the password, or generates it if the file is missing or empty. */
export function keepPassword(file: string, warn?: (text: string) => void): string {
  try {
    const kept = existsSync(file) ? decodeConfigText(readFileSync(file)).trim() : ''
    for (const warning of passwordWarnings(kept, file, false)) warn?.(warning)
    // The commands that take a password file read only its first line.
    if (kept !== '') return kept.split(/[\r\n]/)[0]!.trim()
    const password = randomBytes(16).toString('hex')
    writeFileSync(file, `${password}\n`, { mode: 0o600 })
    return password
  } catch (cause) {
    throw new EnsembleError('ENSEMBLE_FOLDER_UNUSABLE', (cause as Error).message, { cause })
  }
}
