/** Derives a shadow's settings from those of a member, and notes what they mean for a migration. The member's files are only read. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { snapshotRetainCountMin } from '@quorate/log/recovery/purge'
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile, readTextFile } from '@quorate/config/sources/config-text'
import type { ShadowReplicaOptions } from '@quorate/server/shadow-replica'
import type { Observations } from './observations.ts'
import type { ShadowArguments } from './shadow-arguments.ts'
import { copyDirectoryOf } from './shadow-directory.ts'
import { unsupported } from './shadow-error.ts'

/**
 * @param memberId stands in for `myid`, which is missing on a host that is no member
 * @throws ConfigError; ShadowError SHADOW_UNSUPPORTED
 */
export function shadowConfigOf(
  { configFile, settings, directory }: ShadowArguments,
  memberId: number,
  seen: Observations,
): ShadowReplicaOptions['config'] {
  const dataDir = copyDirectoryOf(directory)
  // The server line only makes the keys of an ensemble apply. Its ports are neither opened nor dialled.
  const text = `tickTime=2000\ninitLimit=30\nsyncLimit=5\nstandaloneEnabled=false\nserver.${memberId}=localhost:1:2;3\n`
  const isGiven = configFile !== undefined
  const { config, notices } = resolveConfig({
    file: isGiven ? readConfigFile(configFile) : { path: `${dataDir}/defaults`, text },
    environment: process.env,
    flags: isGiven
      ? settings
      : [...settings, { name: 'dataDir', value: dataDir, origin: '--data-dir' }],
    readFile: (path) =>
      basename(path) === 'myid' && !existsSync(path) ? String(memberId) : readTextFile(path),
  })
  const { ensemble, aclSchemes } = config
  if (ensemble === undefined) throw unsupported('The settings are those of a standalone server')
  if (config.partitions !== undefined || ensemble.consensus !== 'zab')
    throw unsupported('The settings have quorate.partitions or another quorate.consensus')
  for (const { level, code, message } of notices)
    if (level !== 'info' && (isGiven || code !== 'CONFIG_VOTER_COUNT'))
      seen.note({ code, message }, message)
  if (!isGiven) {
    const message = 'The settings were not checked. Pass --config with the zoo.cfg of a member.'
    seen.note({ code: 'SETTINGS_UNCHECKED', message })
  }
  return {
    ...config,
    ensemble,
    dataDir,
    dataLogDir: dataDir,
    aclSchemes: new Set(['world', ...aclSchemes, ...(isGiven ? [] : ['sasl', 'x509'])]),
    purgeIntervalMs: 600_000,
    purgeSizeBytes: 2 ** 30,
    snapRetainCount: snapshotRetainCountMin,
  }
}
