/** Refuses data in the /tmp or /var/tmp that systemd gives the service. They hide the machine's own, and are erased at every stop. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { ConfigError } from '../problems/config-problem.ts'
import type { Settings } from '../settings/settings.ts'
import { isBucketUrl } from './bucket-url.ts'
import type { Directories } from './directories.ts'

/** Another service, such as a build agent, may run a server for a test in its own /tmp. */
const privateRoot = /\/systemd-private-[^/]*-(?:quorate|zookeeper)(?:@[^/]*)?\.service-/
const mountTable = '/proc/self/mountinfo'

/** @throws ConfigError CONFIG_CONTRADICTION */
export function checkPrivateTmp(settings: Settings, directories: Directories): void {
  if (process.env['INVOCATION_ID'] === undefined || !existsSync(mountTable)) return
  const mounts = readFileSync(mountTable, 'utf8')
  for (const key of ['dataDir', 'dataLogDir'] as const) {
    if (directories[key] === '') continue
    let existing = resolve(directories[key])
    while (!existsSync(existing)) existing = dirname(existing)
    if (isInPrivateTmp(realpathSync(existing), mounts))
      throw new ConfigError('CONFIG_CONTRADICTION', problem(key, directories[key]))
  }
  // These paths are not examined, because a backup directory may hang.
  for (const key of ['quorate.backup.dir', 'quorate.audit.file']) {
    const [path] = settings.raw(key).map((setting) => settings.bare(setting))
    if (path !== undefined && !isBucketUrl(path) && isInPrivateTmp(resolve(path), mounts))
      settings.warn('CONFIG_PATH_AMBIGUOUS', problem(key, path))
  }
}

/** @param mounts a mount table, in which a later mount covers the earlier ones */
export function isInPrivateTmp(path: string, mounts: string): boolean {
  const mount = mounts
    .split('\n')
    .map((line) => line.split(' '))
    .findLast(([, , , , point]) =>
      `${path.replaceAll(' ', String.raw`\040`)}/`.startsWith(`${point}/`),
    )
  return privateRoot.test(mount?.[3] ?? '')
}

function problem(key: string, path: string): string {
  return `${key}=${path} is in the service's private temporary directory (PrivateTmp), which starts empty and is erased at every stop. Move the files to a permanent directory, such as one below /var/lib, and change ${key}.`
}
