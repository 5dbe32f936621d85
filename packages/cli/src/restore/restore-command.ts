/** `quorate restore`: builds the data directories of a standalone server or an ensemble from a backup. */
import { BackupError, type BackupState, runSettling } from '@quorate/log'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol'
import { removeScratchStores, ScratchStore } from '@quorate/server'
import { defaultBudgetBytes } from '@quorate/server/internal'
import { type Command, defineCommand } from '../arguments/command.ts'
import { counted } from '../terminal/counted.ts'
import type { Messages } from '../terminal/messages.ts'
import { DataToolError, reasonOf } from '../backup/data-tool-error.ts'
import { withInputFile } from '../backup/piped-input.ts'
import { withDiskProgress } from '../offline/tool-disk.ts'
import { loadSource } from './load-source.ts'
import {
  checkReplaceable,
  chooseEpoch,
  restore,
  resume,
  unfinishedZxid,
  unlistedIds,
} from './restoration.ts'
import { type RestoreArguments, restoreSyntax } from './restore-arguments.ts'
import { replacedFolderName } from './restore-targets.ts'
import type { RestoredServer } from './restored-server.ts'
import { StoppedServers } from './stopped-servers.ts'

type Servers = readonly RestoredServer[]

export const run: Command = defineCommand(restoreSyntax, work)

async function work(options: RestoreArguments, messages: Messages): Promise<void> {
  const servers = new StoppedServers(options)
  let scratch: ScratchStore | undefined
  try {
    await servers.find()
    const zxid = unfinishedZxid(servers.list)
    if (zxid === undefined) {
      checkReplaceable(servers.list, options.replaces)
      scratch = scratchStoreFor(servers.list, options)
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

/** Undefined if the tree is prepared in memory. */
function scratchStoreFor(
  servers: Servers,
  { storage }: RestoreArguments,
): ScratchStore | undefined {
  const stored = servers.find(({ target }) => target.storeBudgetBytes !== undefined)
  if (storage === 'memory' || (stored ?? storage) === undefined) return undefined
  const { dataDir, storeBudgetBytes = defaultBudgetBytes } = (stored ?? servers[0]!).target
  return new ScratchStore(dataDir, storeBudgetBytes)
}

async function begin(
  servers: StoppedServers,
  scratch: ScratchStore | undefined,
  options: RestoreArguments,
  messages: Messages,
): Promise<void> {
  const { say } = messages
  const { state, sourceZxid } = await withInputFile(options.backup, (backup) =>
    loadSource({ ...options, backup }, scratch?.tree, messages),
  )
  const { tree } = state
  state.checkConsistent()
  checkTtlNodes(servers.list, state, messages)
  if (!options.isDryRun) servers.lock()
  // A server may have run while the backup was loading.
  checkReplaceable(servers.list, options.replaces)
  const ended = `Ends ${counted(tree.timeoutMsBySession.size, 'session')} and deletes ${counted(tree.ephemeralCount, 'ephemeral node')}.`
  const epoch = chooseEpoch(servers.list, sourceZxid, options.epoch)
  await runSettling(state.enterEpochInSteps(epoch), scratch?.tree)
  say(ended)
  for (const { target, hasData } of servers.list) {
    const { member, dataDir, isUnbound } = target
    const alone = isUnbound === true ? 'Data directory' : 'Standalone server'
    const name = member === undefined ? alone : `Server ${member.id} (${member.engine})`
    say(
      `${name}: ${dataDir}${hasData ? `; its old files go to version-2/${replacedFolderName(tree.lastZxid)}` : ''}`,
    )
  }
  if (options.isDryRun)
    return say(
      `Dry run: nothing was changed. The restored state would have zxid 0x${formatZxid(tree.lastZxid)}.`,
    )
  for (const { target } of servers.list) removeScratchStores(target.dataDir, scratch)
  await withDiskProgress('Writing and verifying', () => restore(servers.list, state))
  reportDone(servers.list, tree.lastZxid, messages)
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
  throw new DataToolError(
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
      `Before you start any server, restore the other members (${others.join(', ')}) with the same input and --epoch ${epochOf(zxid)}. Each must report this zxid.`,
    )
}
