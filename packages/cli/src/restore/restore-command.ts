/** `quorate restore`: builds the data directories of a standalone server or an ensemble from a backup. */
import { existsSync } from 'node:fs'
import {
  BackupError,
  type BackupState,
  replayLogsInSteps,
  runSettling,
  type ScratchTree,
  versionDirectory,
} from '@quorate/log'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol'
import { nativePlatform, removeScratchStores, ScratchStore } from '@quorate/server'
import { counted, type Messages, runDataTool } from '../backup/data-tool.ts'
import { DataToolError, reasonOf } from '../backup/data-tool-error.ts'
import { loadBackup } from '../backup/load-backup.ts'
import {
  checkReplaceable,
  chooseEpoch,
  restore,
  resume,
  unfinishedZxid,
  unlistedIds,
} from './restoration.ts'
import { parseRestoreArguments, type RestoreArguments } from './restore-arguments.ts'
import { replacedFolderName, type RestoredServer } from './restored-server.ts'
import { StoppedServers } from './stopped-servers.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'
import { toolDisk } from '../offline/tool-disk.ts'

const usage = `usage: quorate restore BACKUP [ID=]ZOO.CFG... [options]
       quorate restore BACKUP ZOO.CFG --output DIR [options]
       quorate restore BACKUP DIRECTORY [options]

Builds the data directories of stopped servers from a snapshot file. Each
zoo.cfg gives the directories, the engine and the membership. ID= supplies the
id of a server that has no myid file yet. DIRECTORY is the --data-dir of
"quorate ensemble". Restore every member, including observers.

All sessions end, their ephemeral nodes are deleted, and zxids continue in a
later epoch. If the command is interrupted, run it again. With quorate.storage=
rocksdb, the tree is prepared on disk, so it need not fit in memory.

options
  --output DIR    build DIR/server-ID for every member, to copy to its machine
  --logs DIR      replay the transaction logs in DIR after the backup
  --to-zxid ZXID  stop after this transaction
  --to-time TIME  stop at this time, such as 2026-03-01T14:30:00Z
  --replace       move existing data into version-2/replaced-EPOCH
  --epoch N       the epoch to continue in (default: the highest known + 1000)
  --dry-run       verify the backup and the logs, and change nothing
  --help          print this help

exit codes: 0 the listed servers are restored, 1 a failure, 2 invalid arguments
`

type Servers = readonly RestoredServer[]

/** @returns the exit code */
export function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  return runDataTool({ name: 'restore', usage, parse: parseRestoreArguments, work }, args, output)
}

async function work(options: RestoreArguments, messages: Messages): Promise<void> {
  const servers = new StoppedServers(options)
  let scratch: ScratchStore | undefined
  try {
    await servers.find()
    const zxid = unfinishedZxid(servers.list)
    if (zxid === undefined) {
      checkReplaceable(servers.list, options.replaces)
      scratch = scratchStoreFor(servers.list)
      return await begin(servers, scratch, options, messages)
    }
    messages.warn(
      `The restore to zxid 0x${formatZxid(zxid)} was interrupted. It continues with the state that it prepared, and does not read ${options.backup}.`,
    )
    if (options.isDryRun) return messages.say('Dry run: nothing was changed.')
    servers.lock()
    for (const { target } of servers.list) removeScratchStores(target.dataDir)
    resume(servers.list, zxid, options.replaces)
    reportDone(servers.list, zxid, messages)
  } catch (cause) {
    if (cause instanceof DataToolError || cause instanceof BackupError) throw cause
    throw new DataToolError(
      'RESTORE_WRITE_FAILED',
      `The restore did not finish: ${reasonOf(cause)}. Fix the error and run the same command again.`,
      cause,
    )
  } finally {
    scratch?.remove()
    servers.release()
  }
}

/** Undefined if all servers hold their trees in memory. */
function scratchStoreFor(servers: Servers): ScratchStore | undefined {
  const target = servers.find((server) => server.target.storeBudgetBytes !== undefined)?.target
  return target && new ScratchStore(target.dataDir, target.storeBudgetBytes!)
}

async function begin(
  servers: StoppedServers,
  scratch: ScratchStore | undefined,
  options: RestoreArguments,
  messages: Messages,
): Promise<void> {
  const { say } = messages
  const state = await loadBackup(options.backup, scratch?.tree)
  const { tree } = state
  say(`Backup: zxid 0x${formatZxid(tree.lastZxid)}, ${counted(tree.znodes.count, 'node')}.`)
  const sourceZxid = await replay(state, scratch?.tree, options, messages)
  state.checkConsistent()
  checkTtlNodes(servers.list, state)
  if (!options.isDryRun) servers.lock()
  // A server may have run while the backup was loading.
  checkReplaceable(servers.list, options.replaces)
  const ended = `Ends ${counted(tree.timeoutMsBySession.size, 'session')} and deletes ${counted(tree.ephemeralCount, 'ephemeral node')}.`
  const epoch = chooseEpoch(servers.list, sourceZxid, options.epoch)
  await runSettling(state.enterEpochInSteps(epoch), scratch?.tree)
  say(ended)
  for (const { target, hasData } of servers.list) {
    const { member, dataDir } = target
    const name =
      member === undefined ? 'Standalone server' : `Server ${member.id} (${member.engine})`
    say(
      `${name}: ${dataDir}${hasData ? `; its old files go to version-2/${replacedFolderName(tree.lastZxid)}` : ''}`,
    )
  }
  if (options.isDryRun)
    return say(
      `Dry run: nothing was changed. The restored state would have zxid 0x${formatZxid(tree.lastZxid)}.`,
    )
  for (const { target } of servers.list) removeScratchStores(target.dataDir, scratch)
  restore(servers.list, state)
  reportDone(servers.list, tree.lastZxid, messages)
}

/** @returns the highest zxid in the backup and the logs */
async function replay(
  state: BackupState,
  scratch: ScratchTree | undefined,
  { logs, toZxid, toTimeMs }: RestoreArguments,
  { say }: Messages,
): Promise<Zxid> {
  if (logs === undefined) return state.tree.lastZxid
  const directory = existsSync(versionDirectory(logs)) ? versionDirectory(logs) : logs
  const steps = replayLogsInSteps(state, {
    disk: toolDisk,
    platform: nativePlatform,
    directory,
    toZxid,
    toTimeMs,
  })
  const { count, lastTimeMs, highestZxid } = await runSettling(steps, scratch)
  const time = lastTimeMs === undefined ? '' : ` of ${new Date(lastTimeMs).toISOString()}`
  say(
    `Replayed ${counted(count, 'transaction')}, up to zxid 0x${formatZxid(state.tree.lastZxid)}${time}.`,
  )
  return highestZxid
}

function checkTtlNodes(servers: Servers, { tree }: BackupState): void {
  const plain = servers.find(({ target }) => !target.hasExtendedTypes)
  const count = tree.znodes.cleanableCount('ttl')
  if (plain === undefined || count === 0) return
  throw new DataToolError(
    'RESTORE_SERVER_UNUSABLE',
    `The backup has ${counted(count, 'TTL node')}, which the server would delete. Set extendedTypesEnabled=true in ${plain.target.configFile}.`,
  )
}

function reportDone(servers: Servers, zxid: Zxid, { say }: Messages): void {
  say(
    `Restored ${counted(servers.length, 'server')} at zxid 0x${formatZxid(zxid)} (epoch ${epochOf(zxid)}).`,
  )
  const others = unlistedIds(servers)
  if (others.length > 0)
    say(
      `Before you start any server, restore the other members (${others.join(', ')}) with the same input and --epoch ${epochOf(zxid)}. Each must report this zxid.`,
    )
}
