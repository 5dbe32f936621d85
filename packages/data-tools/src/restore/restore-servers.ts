/** Builds the data directories of a standalone server or an ensemble from a backup. */
import { RestoreError } from '@quorate/backup/restore/restore-error'
import { chooseEpoch } from '@quorate/backup/restore/restored-epoch'
import { BackupError } from '@quorate/log/backup/backup-error'
import type { BackupState } from '@quorate/log/backup/backup-state'
import { runSettling } from '@quorate/log/backup/scratch-tree'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { removeScratchStores, ScratchStore } from '@quorate/server/storage/scratch-store'
import type { Directories } from '@quorate/server/storage/log-marker'
import { defaultBudgetBytes } from '@quorate/server/storage/rocksdb/memory-shares'
import { restoredAccess } from '@quorate/server/features/backup/restored-access'
import { replacedFolderName } from '../commit/replica-files.ts'
import { toolDisk, withDiskProgress } from '../files/tool-disk.ts'
import { CodedError, counted, type Messages, reasonOf, type Reporter } from '../reporting.ts'
import {
  type FoundServers,
  type ServerList,
  ServerRuns,
  type ServerSearch,
  withStoppedServers,
} from '../servers/stopped-servers.ts'
import { latestAccess, newestBackup } from './latest-access.ts'
import { highestZxidFor, loadSource } from './load-source.ts'
import type { LocalSource } from './local-source.ts'
import {
  checkReplaceable,
  epochTargetsOf,
  restore,
  type RestoreRequest,
  resume,
  type Servers,
  unfinishedZxid,
  unlistedIds,
} from './restoration.ts'
import { configuredTargets, outputTargets, type RestoreTarget } from './restore-targets.ts'
import { RestoredServer } from './restored-server.ts'

export interface RestorePorts extends Reporter {
  readonly namedServers: (names: readonly string[]) => ServerList
  /** Any temporary files, which may be in `dataDir`, exist while `work` runs. */
  readonly withSource: <T>(dataDir: string, work: (source: LocalSource) => Promise<T>) => Promise<T>
}

/** @throws RestoreError, BackupError, or the coded error of a port */
export async function restoreServers(options: RestoreRequest, ports: RestorePorts): Promise<void> {
  const { servers: names, output } = options
  const search: ServerSearch<RestoreTarget> =
    output === undefined
      ? { open: () => ports.namedServers(names), read: configuredTargets, refuse }
      : { read: () => outputTargets(names[0]!, output), refuse }
  try {
    await withStoppedServers(search, (found) => work(found, options, ports))
  } catch (cause) {
    if (cause instanceof CodedError || cause instanceof BackupError) throw cause
    const message = `The restore did not finish: ${reasonOf(cause)}. Fix the error and run the same command again.`
    throw new RestoreError('RESTORE_WRITE_FAILED', message, { cause })
  }
}

function refuse(cause: NodeJS.ErrnoException): RestoreError {
  const code = cause instanceof ServerRuns ? 'RESTORE_SERVER_RUNS' : 'RESTORE_SERVER_UNUSABLE'
  const hint =
    cause.code === 'MYID_MISSING'
      ? '. Or name the server as ID=ZOO.CFG, and the restore writes the file'
      : ''
  return new RestoreError(code, `${reasonOf(cause)}${hint}.`, { cause })
}

async function work(
  found: FoundServers<RestoreTarget>,
  options: RestoreRequest,
  ports: RestorePorts,
): Promise<void> {
  const servers = found.servers.map((target) => new RestoredServer(toolDisk, target))
  const lock = (): void => found.servers.forEach((target) => found.lock(target, { creates: true }))
  const zxid = unfinishedZxid(servers)
  if (zxid === undefined) {
    checkReplaceable(servers, options.replaces)
    const scratch = scratchStoreFor(servers, options)
    try {
      const state = await ports.withSource(servers[0]!.target.dataDir, (source) => {
        const local = { ...options, backup: source.backup, logs: source.logs }
        return prepare(servers, lock, scratch, local, { ...ports, ...source })
      })
      if (options.isDryRun)
        return ports.say(
          `Dry run: nothing was changed. The restored state would have zxid 0x${formatZxid(state.tree.lastZxid)}.`,
        )
      for (const { target } of servers) removeScratchStores(target.dataDir, scratch)
      const progress = ports.startProgress('Writing and verifying')
      await withDiskProgress(progress, () => restore(servers, state))
      return reportDone(servers, state.tree.lastZxid, ports)
    } finally {
      scratch?.remove()
    }
  }
  ports.warn(
    `The restore to zxid 0x${formatZxid(zxid)} was interrupted. It continues with the state that it prepared, and does not read ${options.backup}.`,
  )
  if (options.isDryRun) return ports.say('Dry run: nothing was changed.')
  lock()
  for (const { target } of servers) removeScratchStores(target.dataDir)
  resume(servers, zxid, options.replaces)
  reportDone(servers, zxid, ports)
}

/** Undefined if the tree is prepared in memory. */
function scratchStoreFor(servers: Servers, { storage }: RestoreRequest): ScratchStore | undefined {
  const stored = servers.find(({ target }) => target.storeBudgetBytes !== undefined)
  if (storage === 'memory' || (stored ?? storage) === undefined) return undefined
  const { dataDir, storeBudgetBytes = defaultBudgetBytes } = (stored ?? servers[0]!).target
  return new ScratchStore(dataDir, storeBudgetBytes)
}

async function prepare(
  servers: Servers,
  lock: () => void,
  scratch: ScratchStore | undefined,
  options: RestoreRequest,
  ports: Reporter & LocalSource,
): Promise<BackupState> {
  const { say, startProgress } = ports
  const source = await loadSource(options, { ...ports, scratch: scratch?.tree })
  const { state } = source
  const { tree } = state
  state.checkConsistent()
  checkTtlNodes(servers, state, ports)
  const sourceZxid = await highestZxidFor(source, options, ports)
  if (!options.isDryRun) lock()
  // A server may have run while the backup was loading.
  checkReplaceable(servers, options.replaces)
  const ended = `Ends ${counted(tree.timeoutMsBySession.size, 'session')} and deletes ${counted(tree.ephemeralCount, 'ephemeral node')}.`
  const newest = await newestBackup(ports, options)
  const latest = await withDiskProgress(startProgress('Comparing the users and grants'), () =>
    latestAccess(earlierDirectoriesOf(servers), options, newest),
  )
  const { usesOldAccess } = options
  const { kept, warnings } = restoredAccess(tree, { latest, usesOldAccess, option: '--old-access' })
  // The kept rules name zxids, which must stay in the past.
  const highestZxid = Math.max(sourceZxid, kept.length > 0 ? latest!.zxid : 0)
  const epoch = chooseEpoch(epochTargetsOf(servers), highestZxid, options.epoch)
  await runSettling(state.enterEpochInSteps(epoch, kept), scratch?.tree)
  say(ended)
  for (const { target, hasData } of servers) {
    const { member, dataDir, isUnbound } = target
    const alone = isUnbound === true ? 'Data directory' : 'Standalone server'
    const name = member === undefined ? alone : `Server ${member.id} (${member.engine})`
    say(
      `${name}: ${dataDir}${hasData ? `; its old files go to version-2/${replacedFolderName(epoch)}` : ''}`,
    )
  }
  for (const line of warnings) ports.warn(line)
  return state
}

/** The data that the restored state replaces, now or once the output has been copied. */
function earlierDirectoriesOf(servers: Servers): readonly Directories[] {
  const replaced = servers.filter(({ hasData }) => hasData).map(({ target }) => target)
  return [...replaced, ...servers.slice(0, 1).flatMap(({ target }) => target.configured ?? [])]
}

function checkTtlNodes(servers: Servers, { tree }: BackupState, { warn }: Messages): void {
  const plain = servers.find(({ target }) => !target.hasExtendedTypes)
  const count = tree.znodes.cleanableCount('ttl')
  if (plain === undefined || count === 0) return
  const { configFile } = plain.target
  const found = `The backup has ${counted(count, 'TTL node')}`
  if (configFile === undefined)
    return warn(
      `${found}. Start every server with --set extendedTypesEnabled=true, or they are deleted.`,
    )
  throw new RestoreError(
    'RESTORE_SERVER_UNUSABLE',
    `${found}, which the server would delete. Set extendedTypesEnabled=true in ${configFile}.`,
  )
}

function reportDone(servers: Servers, zxid: Zxid, { say }: Messages): void {
  say(
    `Restored ${counted(servers.length, 'server')} at zxid 0x${formatZxid(zxid)} (epoch ${epochOf(zxid)}).`,
  )
  if (servers[0]!.target.isUnbound === true)
    say(
      'Start this server with its usual command. For an ensemble, that must include --bootstrap, and the other servers join it with empty data directories.',
    )
  const others = unlistedIds(servers)
  if (others.length > 0)
    say(
      `Before you start any server, restore the other members (${others.join(', ')}) with the same input and --epoch ${epochOf(zxid)}. Each must report this zxid. If one does not, it has found other users and grants: use --output on the machine with the latest ones, and copy the result.`,
    )
}
