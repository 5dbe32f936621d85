/**
 * Finds the directories that a systemd service would lose. The shipped unit erases nothing, but a copy of an earlier one or a drop-in can.
 * See ADR 75.
 */
import { readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { printableText } from '@quorate/log/tools/printable-text'
import { ConfigError, type ConfigNotice } from '@quorate/config/problems/config-problem'
import type { ServerConfig } from '@quorate/config/server-config'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'

export interface ServiceView {
  /** The text of /proc/self/mountinfo. */
  readonly mounts: string
  /** Whether the server is the service itself. Another service, such as a build agent, may start one for a test. */
  readonly isOwnService: boolean
  /** Whether the unit is known to have `RemoveIPC`. Only `--check-unit` can tell. */
  readonly removesIpc: boolean
}

/** Systems commonly empty these at boot, or remove old files from them. */
const temporaryDirectory = /^\/(?:tmp|var\/tmp|dev\/shm|run)(?=\/|$)/

/** Undefined outside systemd. */
export function currentService(environment: NodeJS.ProcessEnv): ServiceView | undefined {
  if (environment['INVOCATION_ID'] === undefined) return undefined
  const isMainProcess = environment['SYSTEMD_EXEC_PID'] === String(process.pid)
  return {
    mounts: readMountTable(),
    isOwnService: isMainProcess || environment['QUORATE_UNIT_DIRECTORY'] !== undefined,
    removesIpc: /^(?:1|y|yes|t|true|on)$/i.test(environment['QUORATE_UNIT_REMOVES_IPC'] ?? ''),
  }
}

function readMountTable(): string {
  try {
    return readFileSync('/proc/self/mountinfo', 'utf8')
  } catch {
    // A sandbox may have no /proc.
    return ''
  }
}

/** @throws ConfigError CONFIG_CONTRADICTION if stopping the service would erase its snapshots or logs */
export function checkServiceDirectories(
  { dataDir, dataLogDir, backup, audit }: ServerConfig,
  service: ServiceView,
): readonly ConfigNotice[] {
  const messages: string[] = []
  const data = { dataDir, ...(dataLogDir !== dataDir && { dataLogDir }) }
  for (const [key, path] of Object.entries(data)) {
    const real = realPathOf(path)
    const erasure = erasureAtStop(real, service)
    if (erasure !== undefined && service.isOwnService)
      throw new ConfigError('CONFIG_CONTRADICTION', printableText(`${key}=${path} ${erasure}`))
    const risk = erasure ?? erasureAtBoot(real, service)
    if (risk !== undefined) messages.push(`${key}=${path} ${risk}`)
  }
  // These paths are not examined, because a backup directory may hang.
  const others = { 'quorate.backup.dir': backup?.directory, 'quorate.audit.file': audit?.file }
  for (const [key, path] of Object.entries(others)) {
    if (path === undefined || isBucketUrl(path)) continue
    const risk = erasureAtStop(resolve(path), service) ?? erasureAtBoot(resolve(path), service)
    if (risk !== undefined) messages.push(`${key}=${path} ${risk}`)
  }
  return messages.map((message) => ({
    level: 'warn',
    code: 'CONFIG_PATH_AMBIGUOUS',
    message: printableText(message),
  }))
}

/** The absolute path without symbolic links. Its last parts need not exist. */
export function realPathOf(path: string): string {
  try {
    return realpathSync.native(path)
  } catch {
    const parent = dirname(path)
    return parent === path ? resolve(path) : join(realPathOf(parent), basename(path))
  }
}

function erasureAtStop(path: string, { mounts, removesIpc }: ServiceView): string | undefined {
  if (isInPrivateTmp(path, mounts))
    return `is in the service's private temporary directory (PrivateTmp), which starts empty and is erased at every stop. ${remedyFor('PrivateTmp')}`
  if (removesIpc && `${path}/`.startsWith('/dev/shm/'))
    return `is in /dev/shm, where systemd deletes the service's files at every stop (RemoveIPC). ${remedyFor('RemoveIPC')}`
  return undefined
}

function remedyFor(setting: string): string {
  return `If the service is running, back up its data before you stop it. Then move the files to a permanent directory, such as one below /var/lib, or set ${setting}=no in the unit.`
}

function erasureAtBoot(path: string, { isOwnService }: ServiceView): string | undefined {
  const directory = temporaryDirectory.exec(path)?.[0]
  if (directory === undefined || !isOwnService) return undefined
  return `is in ${directory}, which a reboot or a periodic cleanup may erase. Move the files to a permanent directory, such as one below /var/lib.`
}

/** @param mounts a mount table, in which a later mount covers the earlier ones */
function isInPrivateTmp(path: string, mounts: string): boolean {
  const mount = mounts
    .split('\n')
    .map((line) => line.split(' '))
    .findLast(([, , , , point]) =>
      `${path.replaceAll(' ', String.raw`\040`)}/`.startsWith(`${point}/`),
    )
  return /\/systemd-private-[^/]+\/tmp(?:\/|$)/.test(mount?.[3] ?? '')
}
