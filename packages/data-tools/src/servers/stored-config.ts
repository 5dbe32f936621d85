/** Reads the configuration and the membership of a stopped server. Nothing is written. */
import { resolve } from 'node:path'
import { existsSync } from 'node:fs'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { MembershipFiles } from '@quorate/config/membership/membership-files'
import { type ConfigSources, resolveConfig, type ServerConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import type { Membership } from '@quorate/consensus/quorum/membership'
import {
  blockingConfigurationDisk,
  type ConfigurationDisk,
} from '@quorate/server/membership-store/configuration-disk'
import { FileMembershipStore } from '@quorate/server/membership-store/file-membership-store'
import {
  checkSelfContained,
  dataDirectoryOf,
  DirectoryError,
  identityIn,
  namesDirectory,
} from '../files/data-directory.ts'

type Flags = NonNullable<ConfigSources['flags']>

/** The active configuration, and the one that was proposed last. */
export type Memberships = Readonly<Record<'committed' | 'lastSeen', Membership>>

export interface StoredMembership extends Memberships {
  readonly files: MembershipFiles
  /** `reconfigEnabled`: whether this server adopts a newer membership that it learns from its peers. */
  readonly isReconfigEnabled: boolean
}

/**
 * The configuration of a stopped server. For a data directory, `configFile` is undefined, and only the directories, the ID and the
 * membership are the server's own. Other settings have their defaults.
 * @param name a zoo.cfg or a data directory
 * @throws ConfigError, DirectoryError, JoinError
 */
export function configOf(name: string, flags: Flags = []): ServerConfig {
  if (!namesDirectory(name)) return configIn(name, { flags })
  const directories = dataDirectoryOf(name, 'write')
  const { dataDir } = directories
  checkSelfContained(directories)
  if (!existsSync(versionDirectory(dataDir)))
    throw new DirectoryError(
      `${dataDir} is a directory without server data. Name a data directory, a zoo.cfg, or a directory that "quorate ensemble" has created.`,
    )
  if ((identityIn(dataDir)?.state ?? 'member') !== 'member')
    throw new DirectoryError(
      `The server in ${dataDir} has left its ensemble, or has not joined it.`,
    )
  // With extended types, TTL nodes are not mistaken for the ephemeral nodes of an unknown session.
  const own = flagsOf({ ...directories, extendedTypesEnabled: 'true' })
  return resolveConfig({ file: undefined, flags: [...own, ...flags] }).config
}

/** The configuration in a zoo.cfg, with absolute directories. @throws ConfigError, JoinError */
export function configIn(path: string, sources: Omit<ConfigSources, 'file'>): ServerConfig {
  const { config } = resolveConfig({ ...sources, file: readConfigFile(path) })
  return { ...config, dataDir: resolve(config.dataDir), dataLogDir: resolve(config.dataLogDir) }
}

/** Settings that override those of a zoo.cfg, unless they are undefined. */
export function flagsOf(
  settings: Readonly<Record<string, string | undefined>>,
  origin = 'the command line',
): Flags {
  return Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : { name, value, origin },
  )
}

const readOnlyDisk: ConfigurationDisk = {
  read: (path) => blockingConfigurationDisk.read(path),
  // Skip the cleanup that a server would perform at startup.
  replace: (_path, _bytes, done) => done(),
  remove: (_path, done) => done(),
}

export function readMembership(files: MembershipFiles, isReconfigEnabled = true): StoredMembership {
  const { committed, lastSeen } = FileMembershipStore.open(files, () => {}, readOnlyDisk)
  return { files, committed, lastSeen, isReconfigEnabled }
}
