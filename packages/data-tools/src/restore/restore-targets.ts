/** The servers to restore, as their configuration files or data directories describe them. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { isStoredDirectory } from '@quorate/log/recovery/checkpoint-marker'
import { epochOf } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { parseMyId } from '@quorate/config/ensemble/my-id'
import type { ServerConfig } from '@quorate/config/server-config'
import { decodeConfigText } from '@quorate/config/sources/config-text'
import { type CfgEntry, parseZooCfg } from '@quorate/config/sources/zoo-cfg'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { hardStateFileName } from '@quorate/consensus/engine/hard-state'
import { readRestoreMarker, readSmallFile } from '@quorate/server/storage/data-engine'
import type { Directories } from '@quorate/server/storage/log-marker'
import { defaultBudgetBytes } from '@quorate/server/storage/rocksdb/memory-shares'
import { replacedFolderName } from '../commit/replica-files.ts'
import {
  checkSelfContained,
  dataDirectoryOf,
  identityIn,
  namesDirectory,
} from '../files/data-directory.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { electionPortsOf, pairsOf, type StoppedServer } from '../servers/stopped-servers.ts'
import { configIn, configOf, flagsOf, readMembership } from '../servers/stored-config.ts'

export interface RestoreTarget extends StoppedServer {
  /** Undefined if the data directory was named. The server's settings are then unknown. */
  readonly configFile: string | undefined
  readonly hasExtendedTypes: boolean
  /** Whether the directory belongs to no ensemble. A server can then create one from the data, or run standalone. */
  readonly isUnbound?: boolean
  /** With `--output`: the directories that zoo.cfg names, which may be in use or missing. */
  readonly configured?: Directories | undefined
  /** The memory budget of a server in the `rocksdb` mode. */
  readonly storeBudgetBytes?: number | undefined
  /** Undefined for a standalone server, and for a directory that belongs to no ensemble. */
  readonly member: TargetMember | undefined
}

export interface TargetMember {
  readonly id: number
  readonly engine: ConsensusName
  /** `quorate.clusterId` */
  readonly clusterId: string | undefined
  /** All members, in ascending order. */
  readonly memberIds: readonly number[]
  /** The epoch of the newest membership in the configuration files. */
  readonly membershipEpoch: number
}

/**
 * @param names each `ZOO.CFG`, `ID=ZOO.CFG` or `DATADIR[:LOGDIR]`
 * @throws Error if a file is unusable, or the servers are not of one ensemble
 */
export function configuredTargets(names: readonly string[]): readonly RestoreTarget[] {
  const targets = names.map((name) => {
    const [, id, path = name] = /^(\d{1,15})=(.+)$/s.exec(name) ?? []
    if (id === undefined && isDirectoryName(path)) return directoryTarget(path)
    return readTarget(resolve(path), id === undefined ? undefined : Number(id))
  })
  for (const [a, b] of pairsOf(targets)) {
    const conflict = conflictOf(a, b)
    if (conflict !== undefined)
      throw new Error(`${a.configFile ?? a.dataDir} and ${b.configFile ?? b.dataDir} ${conflict}`)
  }
  return targets
}

/** One directory under `output` for each member that the file lists. */
export function outputTargets(configFile: string, output: string): readonly RestoreTarget[] {
  if (isDirectoryName(configFile))
    throw new Error('--output needs a zoo.cfg. To restore into a data directory, omit --output')
  const path = resolve(configFile)
  const anyId = anyMemberId(path) ?? 1
  const configured = configuredDirectories(path, anyId)
  const read = (id: number): RestoreTarget => ({
    ...readTarget(path, id, resolve(output, `server-${id}`)),
    configured,
  })
  const first = read(anyId)
  return first.member?.memberIds.map(read) ?? [first]
}

/** Undefined if the file is usable only with other directories. */
function configuredDirectories(configFile: string, id: number): Directories | undefined {
  const readFile = (path: string): string | undefined =>
    basename(path) === 'myid' ? String(id) : readText(path)
  return ifReadable(() => configIn(configFile, { environment: process.env, readFile }))
}

/** The restore creates a missing directory, but a mistyped zoo.cfg must not become one. */
function isDirectoryName(name: string): boolean {
  return namesDirectory(name) || !(existsSync(name) || /\.(cfg|conf|properties)$/.test(name))
}

function directoryTarget(name: string): RestoreTarget {
  const directories = dataDirectoryOf(name, 'write')
  const { dataDir } = directories
  checkSelfContained(directories)
  const engine = identityIn(dataDir)?.state === 'member' ? storedEngineOf(dataDir) : undefined
  const storeBudgetBytes = isStoredDirectory(toolDisk, dataDir) ? defaultBudgetBytes : undefined
  const known = { ...directories, configFile: undefined, hasExtendedTypes: false, storeBudgetBytes }
  if (engine === undefined) return { ...known, isUnbound: true, member: undefined }
  const flags = flagsOf({ 'quorate.consensus': engine }, dataDir)
  return { ...known, ...memberOf(configOf(name, flags)) }
}

/** The files may be damaged, so whatever is readable counts. Undefined if they are gone. */
function storedEngineOf(dataDir: string): ConsensusName | undefined {
  const held = readRestoreMarker(toolDisk, dataDir)
  // An interrupted restore has overwritten the files, and kept copies.
  const directory = join(
    versionDirectory(dataDir),
    held === undefined ? '' : replacedFolderName(epochOf(held)),
  )
  const texts = ['currentEpoch', hardStateFileName].flatMap(
    (name) => readSmallFile(toolDisk, directory, name) ?? [],
  )
  if (texts.length === 0) return undefined
  return (['raft', 'paxos'] as const).find((name) => texts.join().includes(name)) ?? 'zab'
}

function readTarget(configFile: string, id: number | undefined, directory?: string): RestoreTarget {
  const readFile = (path: string): string | undefined => {
    const text = readText(path)
    if (id === undefined || basename(path) !== 'myid') return text
    if (text !== undefined && parseMyId(path, text) !== id)
      throw new Error(`${path} belongs to server ${parseMyId(path, text)}, not to server ${id}`)
    return String(id)
  }
  const flags = flagsOf({ dataDir: directory, dataLogDir: directory }, '--output')
  const config = configIn(configFile, { environment: process.env, flags, readFile })
  const server = {
    configFile,
    hasExtendedTypes: config.extendedTypesEnabled,
    storeBudgetBytes: config.storage.mode === 'rocksdb' ? config.storage.cacheBytes : undefined,
    dataDir: config.dataDir,
    dataLogDir: config.dataLogDir,
  }
  if (config.join?.enrolment !== undefined && identityIn(server.dataDir)?.state !== 'member')
    return { ...server, isUnbound: true, member: undefined }
  // The servers may keep running while their new directories are built elsewhere.
  return { ...server, ...memberOf(config), ...(directory !== undefined && { ports: undefined }) }
}

function memberOf({
  ensemble,
}: ServerConfig): Pick<RestoreTarget, 'member' | 'serverId' | 'ports'> {
  if (ensemble === undefined) return { member: undefined }
  const stored = readMembership(ensemble.membershipFiles)
  const { committed, lastSeen } = stored
  const member = {
    id: ensemble.serverId,
    engine: ensemble.consensus,
    clusterId: ensemble.clusterId,
    memberIds: [...committed.memberById.keys()].toSorted((a, b) => a - b),
    membershipEpoch: epochOf(Math.max(committed.version, lastSeen.version)),
  }
  return { member, serverId: member.id, ports: electionPortsOf(stored) }
}

/** A member's configuration can be resolved only with the id of one of its servers. */
function anyMemberId(path: string): number | undefined {
  const entries = entriesOf(path)
  const dynamic = entries.findLast(({ key }) => key === 'dynamicConfigFile')?.value.trim()
  const files = dynamic === undefined ? [] : [dynamic, join(path, '..', basename(dynamic))]
  const line = [...files.flatMap(entriesOf), ...entries].find(({ key }) =>
    /^server\.\d+$/.test(key),
  )
  return line && Number(line.key.slice('server.'.length))
}

function entriesOf(path: string): readonly CfgEntry[] {
  return parseZooCfg(readText(path) ?? '', path)
}

function readText(path: string): string | undefined {
  return existsSync(path) ? decodeConfigText(readFileSync(path)) : undefined
}

function conflictOf(a: RestoreTarget, b: RestoreTarget): string | undefined {
  if ([a.dataDir, a.dataLogDir].some((each) => each === b.dataDir || each === b.dataLogDir))
    return 'use the same data directory. To build the directories of several machines, use --output'
  if (a.isUnbound === true || b.isUnbound === true)
    return 'are not both members of an ensemble. Restore into one empty directory, and let the other servers join it'
  if (a.member === undefined || b.member === undefined) return 'are not members of one ensemble'
  if (a.member.id === b.member.id) return `are both server ${a.member.id}`
  if (a.member.engine !== b.member.engine) return 'have different values of quorate.consensus'
  if (a.member.clusterId !== b.member.clusterId) return 'have different values of quorate.clusterId'
  return a.member.memberIds.join() === b.member.memberIds.join()
    ? undefined
    : 'list different members'
}
