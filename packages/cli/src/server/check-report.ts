/** The output of `quorate server --check`. Producing it opens no port, takes no lock and writes no file. */
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import type { Disk } from '@quorate/log/disk/disk'
import { printableText } from '@quorate/log/tools/printable-text'
import type { ResolvedConfig, ServerConfig } from '@quorate/config/server-config'
import type { EffectiveSetting } from '@quorate/config/settings/settings'
import { ExitCode, ServerError } from '@quorate/server/lifecycle/server-error'
import { checkSecurity } from '@quorate/server/lifecycle/server-security'
import { checkDirectoryEngine } from '@quorate/server/storage/engine-check'
import {
  checkDataPlace,
  damageWarnings,
  missingDataWarnings,
} from '@quorate/server/storage/missing-data'
import { checkPartitioning } from '@quorate/server/storage/partition-check'
import { checkStorage } from '@quorate/server/storage/tree-stores'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { restoredZxidOf } from '@quorate/server/storage/restored-data'
import { failureText } from '../terminal/file-error.ts'
import { dataSection } from './found-data.ts'

interface Finding {
  readonly level: string
  readonly code: string
  readonly message: string
}

/** The maximum width of the settings column. A longer setting shifts the rest of its own row only. */
const columnWidthMax = 56

export interface CheckReport {
  readonly text: string
  readonly exitCode: number
}

export async function checkReport({
  config,
  notices,
  settings,
}: ResolvedConfig): Promise<CheckReport> {
  const security = await securityFindings(config)
  const directories = { dataDir: resolve(config.dataDir), dataLogDir: resolve(config.dataLogDir) }
  const signs = [...missingDataWarnings(directories), ...damageWarnings(toolDisk, directories)]
  const dataWarnings = signs.map((line) => ({
    ...line,
    message: printableText(line.message),
  }))
  const findings = [...notices, ...dataWarnings, ...backupWarnings(config), ...security.warnings]
  const count = findings.filter(({ level }) => level !== 'info').length
  const role =
    config.ensemble === undefined
      ? 'a standalone server'
      : config.ensemble.serverId === 0 && config.join?.enrolment !== undefined
        ? 'a server that has yet to join its ensemble'
        : `ensemble member ${config.ensemble.serverId}`
  const set = settings.filter(({ origin }) => origin !== undefined)
  const errors = [...new Set(Object.values(directories))].flatMap(
    (directory) => directoryProblem(directory, config.createsDataDir) ?? [],
  )
  const setupErrors = [...problemsOf(checkStorage, config), ...security.errors]
  errors.push(...problemsOf(() => checkDataPlace(config), config))
  errors.push(...problemsOf(checkPartitioning, config))
  errors.push(...problemsOf(checkEngine, config), ...setupErrors)
  const verdict =
    errors.length === 0
      ? `The configuration is valid for ${role}, with ${count === 0 ? 'no' : count} warning${count === 1 ? '' : 's'}.\n`
      : errors.map((error) => `error: ${printableText(error)}\n`).join('')
  const text = [
    section(
      'Settings',
      set.filter(({ isInEffect }) => isInEffect),
    ),
    section(
      'Defaults',
      settings.filter(({ origin }) => origin === undefined),
    ),
    section(
      'Settings without effect',
      set.filter(({ isInEffect }) => !isInEffect),
    ),
    findings
      .filter(({ level }) => level === 'info')
      .map((note) => findingLine('note', note))
      .join(''),
    dataSection(config),
    warningLines(findings),
    verdict,
  ]
    .filter((part) => part !== '')
    .join('\n')
  if (setupErrors.length > 0) return { text, exitCode: ExitCode.invalidInvocation }
  return { text, exitCode: errors.length === 0 ? ExitCode.finished : ExitCode.dataDirectory }
}

async function securityFindings(config: ServerConfig) {
  const warnings: Finding[] = []
  try {
    await checkSecurity(config, {
      write: ({ level, code, message }) => {
        if (level !== 'debug') warnings.push({ level, code, message: printableText(message) })
      },
    })
    return { warnings, errors: [] }
  } catch (error) {
    if (!(error instanceof ServerError)) throw error
    return { warnings, errors: [failureText(error)] }
  }
}

/** A server that creates an ensemble from restored data prepares it for any engine. */
function checkEngine(disk: Disk, config: ServerConfig): void {
  const isFounder = config.ensemble?.serverId === 0 && config.join?.enrolment?.mayBootstrap === true
  if (!isFounder || restoredZxidOf(disk, config) === undefined) checkDirectoryEngine(disk, config)
}

function problemsOf(check: typeof checkStorage, config: ServerConfig): readonly string[] {
  try {
    check(toolDisk, config)
    return []
  } catch (error) {
    if (!(error instanceof ServerError)) throw error
    return [failureText(error)]
  }
}

function directoryProblem(directory: string, isCreated: boolean): string | undefined {
  const files = join(directory, 'version-2')
  if (!isCreated && !existsSync(files)) {
    return `${files} does not exist, and datadir.autocreate is false. Mount the volume or create the directory.`
  }
  return writeProblem(files, 'dataDir and dataLogDir')
}

/** An unusable backup directory does not stop a server, so it is only a warning. A bucket is not contacted. */
function backupWarnings({ backup }: ServerConfig): readonly Finding[] {
  if (backup === undefined || isBucketUrl(backup.directory)) return []
  const problem = writeProblem(backup.directory, 'quorate.backup.dir')
  if (problem === undefined) return []
  const message = printableText(`Backups to ${backup.directory} would fail. ${problem}`)
  return [{ level: 'warn', code: 'BACKUP_FAILED', message }]
}

/** Why this user can neither write to the directory nor create it. */
function writeProblem(directory: string, keys: string): string | undefined {
  let existing = directory
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing)
  try {
    if (!statSync(existing).isDirectory()) return `${existing} is not a directory. Check ${keys}.`
    accessSync(existing, constants.W_OK | constants.X_OK)
    return undefined
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EROFS')
      return `${existing} is read-only. Under systemd, add the directory to ReadWritePaths. Otherwise check its mount, and ${keys}.`
    return `This user cannot write to ${existing}. Check its permissions, and ${keys}.`
  }
}

export function warningLines(findings: readonly Finding[]): string {
  return findings
    .filter(({ level }) => level !== 'info')
    .map((finding) => findingLine('warning', finding))
    .join('')
}

function findingLine(label: string, { code, message }: Finding): string {
  return `${label}: ${message} (${code})\n`
}

function section(title: string, settings: readonly EffectiveSetting[]): string {
  if (settings.length === 0) return ''
  const rows = settings.map(({ name, value, origin = 'default' }) => ({
    text: `${name}=${value}`,
    origin,
  }))
  const width = Math.min(columnWidthMax, Math.max(...rows.map(({ text }) => text.length)))
  return `${title}\n${rows.map(({ text, origin }) => `  ${text.padEnd(width)}  ${origin}\n`).join('')}`
}
