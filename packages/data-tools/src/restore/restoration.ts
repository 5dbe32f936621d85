/**
 * Restores the servers on this machine. It writes the new state for all servers, then blocks all from starting, and only then moves old
 * files aside. An interrupted restore therefore either has changed nothing, or can be finished without the backup and the logs.
 */
import { RestoreError } from '@quorate/backup/restore/restore-error'
import type { EpochTargets } from '@quorate/backup/restore/restored-epoch'
import type { BackupState } from '@quorate/log/backup/backup-state'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { commit } from '../commit/commit.ts'
import type { RestoredServer } from './restored-server.ts'

export interface RestoreRequest {
  readonly backup: string
  /** Each is `DATADIR[:LOGDIR]`, `ZOO.CFG`, `ID=ZOO.CFG` or the directory of a `quorate ensemble`. */
  readonly servers: readonly string[]
  readonly output: string | undefined
  readonly logs: readonly string[]
  readonly toZxid: Zxid | undefined
  readonly toTimeMs: number | undefined
  readonly epoch: number | undefined
  /** Where the tree is prepared. Default: as the servers store it. */
  readonly storage: 'memory' | 'rocksdb' | undefined
  readonly replaces: boolean
  /** Whether the backup's users and grants apply even if later ones are known. */
  readonly usesOldAccess: boolean
  readonly isDryRun: boolean
}

export type Servers = readonly RestoredServer[]

/** The zxid of a restore that was interrupted on these servers. */
export function unfinishedZxid(servers: Servers): Zxid | undefined {
  return servers.map(({ heldZxid }) => heldZxid).find((zxid) => zxid !== undefined)
}

/** The members that are not among these servers. */
export function unlistedIds(servers: Servers): readonly number[] {
  const listed = servers.map(({ target }) => target.member?.id)
  return servers[0]?.target.member?.memberIds.filter((id) => !listed.includes(id)) ?? []
}

/** @throws RestoreError RESTORE_DATA_EXISTS */
export function checkReplaceable(servers: Servers, replaces: boolean): void {
  const used = servers.find(({ hasData }) => hasData)
  if (used === undefined || replaces) return
  throw new RestoreError(
    'RESTORE_DATA_EXISTS',
    `The server in ${used.target.dataDir} has data. Use empty directories, or pass --replace to move the old files into a subdirectory.`,
  )
}

export function epochTargetsOf(servers: Servers): EpochTargets {
  const epochs = servers.flatMap((it) => [it.highestEpoch, it.target.member?.membershipEpoch ?? 0])
  return {
    highestEpoch: Math.max(...epochs),
    hasData: servers.some(({ hasData }) => hasData),
    isWholeEnsemble: unlistedIds(servers).length === 0,
    isJoined: servers[0]!.target.configFile === undefined,
  }
}

/** The servers must be locked. */
export function restore(servers: Servers, state: BackupState): void {
  commit(servers.map((server) => server.changeTo(state.tree.lastZxid, state)))
}

/**
 * Finishes an interrupted restore. The servers must be locked.
 * @throws RestoreError if a server was not part of it, or has run since with a later epoch
 */
export function resume(servers: Servers, zxid: Zxid, replaces: boolean): void {
  const open = servers.filter(
    (server) => server.heldZxid !== undefined || !server.isInstalled(zxid),
  )
  const stray = open.find((server) =>
    server.heldZxid === undefined
      ? !server.isStaged(zxid) || server.highestEpoch >= epochOf(zxid)
      : server.heldZxid !== zxid || !(server.isStaged(zxid) || server.isInstalled(zxid)),
  )
  if (stray !== undefined)
    throw new RestoreError(
      'RESTORE_SERVER_UNUSABLE',
      `${stray.target.dataDir} is not part of the interrupted restore to zxid 0x${formatZxid(zxid)}, or has changed since. Finish that restore without this server, or move version-2 away on the unfinished servers. Then restore all servers again.`,
    )
  checkReplaceable(
    open.filter(({ heldZxid }) => heldZxid === undefined),
    replaces,
  )
  commit(open.map((server) => server.changeTo(zxid)))
}
