/**
 * Restores the servers on this machine. It writes the new state for all servers, then blocks all from starting, and only then moves old
 * files aside. An interrupted restore therefore either has changed nothing, or can be finished without the backup and the logs.
 */
import { type BackupState, restoreEpochMargin } from '@quorate/log'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol'
import { commit } from '../commit/commit.ts'
import { RestoreError } from './restore-error.ts'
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

/**
 * @param sourceZxid the highest zxid in the backup and the logs
 * @throws RestoreError RESTORE_EPOCH_NEEDED
 */
export function chooseEpoch(
  servers: Servers,
  sourceZxid: Zxid,
  requested: RestoreRequest['epoch'],
): number {
  const local = servers.map(({ highestEpoch, target }) =>
    Math.max(highestEpoch, target.member?.membershipEpoch ?? 0),
  )
  const highest = Math.max(epochOf(sourceZxid), ...local)
  const proposed = highest + restoreEpochMargin
  if (requested !== undefined) {
    if (requested > highest) return requested
    throw new RestoreError(
      'RESTORE_EPOCH_NEEDED',
      `--epoch ${requested} is too low: epoch ${highest} has been used. Pass a higher one, such as ${proposed}, on every machine.`,
    )
  }
  const dependsOnMachine = highest > epochOf(sourceZxid) || servers.some(({ hasData }) => hasData)
  if (!dependsOnMachine || unlistedIds(servers).length === 0) return proposed
  const alternative =
    servers[0]!.target.configFile === undefined
      ? ' Or move the files of all members aside, restore into one, and let the others join it.'
      : ''
  throw new RestoreError(
    'RESTORE_EPOCH_NEEDED',
    `Not all members are listed, and all must be restored into the same epoch. Pass --epoch ${proposed} on this and every other machine.${alternative}`,
  )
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
