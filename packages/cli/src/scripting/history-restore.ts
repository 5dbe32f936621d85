/** `quorate history --restore`: puts an earlier value of one node back. */
import type { Acl, HistoryEntry, NodeHistory, Stat, ZooKeeperError, Zxid } from '@quorate/client'
import { hex, statFields } from '@quorate/client/node/json-fields'
import { higherOf, isAbove, versionAfter } from '@quorate/data-tools/undo/node-states'
import {
  createAtVersion,
  apacheLeader,
  setAtVersion,
  versionRisk,
  withApacheLeader,
} from '@quorate/data-tools/undo/node-versions'
import { printableJson } from '@quorate/log/tools/printable-text'
import { juteMaxBufferDefault } from '@quorate/protocol/jute/jute-reader'
import type { Client } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { undoCommandOf } from '../undo/undo-words.ts'
import type { ScriptArguments } from './script-command.ts'
import { ScriptError } from './script-error.ts'
import { written } from './write-outcome.ts'

export interface RestoreArguments extends ScriptArguments {
  readonly restored: Zxid | undefined
  readonly version: number | undefined
  readonly acl: readonly Acl[] | undefined
  /** The connection options on the command line, for the commands that are offered. */
  readonly sessionWords: readonly string[]
}

export type Entry = HistoryEntry<Uint8Array | null>
export type Page = NodeHistory<Uint8Array | null>
export type Pages = AsyncIterable<Page>
/** `stats` has the last Stat of each node that has had the path since the entry, newest first. */
type Found = { readonly entry: Entry; readonly stats: readonly Stat[] }

export const aclAdvice = 'The history does not show the old ACL; world:anyone:cdrwa is open to all.'

export async function restore(
  zk: Client,
  pages: Pages,
  options: RestoreArguments,
  { say, warn }: Messages,
  output: TextOutput,
): Promise<void> {
  const { path, acl } = options
  const present = await zk.exists(path)
  const { entry, stats } = await entryAt(pages, options)
  const version = options.version ?? present?.version
  const stat =
    present === null || acl !== undefined
      ? await recreate(zk, options, entry, stats, warn)
      : await written(overwrite(zk, { ...options, version }, { entry, stats }, warn))
  if (options.isJson) output.line(printableJson({ path, ...statFields(stat) }))
  else say(`Restored the value of ${path} from ${hex(entry.zxid)} as version ${stat.version}.`)
}

/** A node that an application has re-created also gets a version that its predecessors have not used for another value. */
async function overwrite(
  zk: Client,
  { path, chroot, version = 0 }: RestoreArguments,
  { entry, stats }: Found,
  warn: Messages['warn'],
): Promise<Stat> {
  const wanted = versionAfter(entry.stat!, stats.reduce(higherOf))
  const data = entry.value!
  const limits = { chroot, requestBytesMax: juteMaxBufferDefault }
  if (stats.length > 1 && isAbove(wanted, (version + 1) | 0)) {
    const stat = await setAtVersion(zk, { path, data, version }, wanted, limits)
    if (stat !== undefined) return stat
    warn(
      `${path} cannot get version ${wanted}. That needs ADMIN, and a leader that is not Apache ZooKeeper. ${versionRisk}`,
    )
  }
  return await zk.set(path, data, { version })
}

/** The node gets its value in the same write, so that no reader sees it empty. Its ACL is not guessed, since that could expose the value. */
async function recreate(
  zk: Client,
  { path, acl, chroot }: RestoreArguments,
  entry: Entry,
  stats: readonly Stat[],
  warn: Messages['warn'],
): Promise<Stat> {
  if (isEphemeral(entry)) {
    const message = `${path} was ephemeral, and would become permanent. Its owner must create it again.`
    throw new ScriptError('NoNode', message)
  }
  if (acl === undefined) {
    const message = `${path} does not exist. To create it with this value, add --acl ACL. ${aclAdvice}`
    throw new ScriptError('NoNode', message)
  }
  const value = entry.value!
  // A longer value shows that the servers have a higher limit.
  const isLonger = (value?.length ?? 0) > juteMaxBufferDefault
  const limits = { chroot, requestBytesMax: isLonger ? 2 * value.length : juteMaxBufferDefault }
  let version = versionAfter(entry.stat!, stats.reduce(higherOf))
  if (version !== 0 && (await withApacheLeader(zk, [path], limits)).length > 0) {
    warn(`${path} cannot get version ${version}, because ${apacheLeader}. ${versionRisk}`)
    version = 0
  }
  try {
    const node = { path, value, acl, kind: undefined, version }
    return await written(createAtVersion(zk, node, limits))
  } catch (cause) {
    const { code } = cause as ZooKeeperError
    if (code === 'NoNode')
      throw new ScriptError(code, `The parent of ${path} does not exist. Restore it first.`, {
        cause,
      })
    if (code === 'NodeExists')
      throw new ScriptError(code, `${path} exists. To replace its value, omit --acl.`, { cause })
    throw cause
  }
}

export function isEphemeral({ stat }: Entry): boolean {
  return stat !== undefined && stat.ephemeralOwner !== 0n
}

/** Returns the transaction's last change that has a value. The same transaction may have deleted the node afterwards. */
async function entryAt(pages: Pages, options: RestoreArguments): Promise<Found> {
  const { path } = options
  const zxid = options.restored!
  const stats: Stat[] = []
  const change = `change ${hex(zxid)} of ${path}`
  let isDeletion = false
  let later: Entry | undefined
  let last: Page | undefined
  for await (last of pages)
    for (const entry of last.entries) {
      if (entry.stat && entry.stat.czxid !== stats.at(-1)?.czxid) stats.push(entry.stat)
      if (entry.zxid !== zxid) {
        later = entry
        continue
      }
      if (entry.isForgotten) throw forgottenError(options, entry, later)
      if (entry.error !== undefined) throw entry.error
      if (entry.value !== undefined) return { entry, stats }
      isDeletion = entry.type === 'deleted'
      const missing = `No server has found the value of the ${change}. Raise --timeout for a longer search, or use "quorate undo --from" with a backup.`
      if (!isDeletion) throw new ScriptError('VALUE_NOT_RETAINED', missing)
    }
  const message = isDeletion
    ? `The ${change} is a deletion. To undo it, pass the zxid of the change before it.`
    : `There is no ${change} that you may read. ${beginning(last!)}`
  throw new ScriptError('VALUE_NOT_RETAINED', message)
}

/** @param later the node's next change */
function forgottenError(
  { path, sessionWords }: RestoreArguments,
  { zxid, timeMs }: Entry,
  later: Entry | undefined,
): ScriptError {
  // The files of a partitioned ensemble are read only up to a time, but a time cannot separate two changes in one millisecond.
  const target = later && later.timeMs > timeMs ? { toTimeMs: later.timeMs - 1 } : { toZxid: zxid }
  const command = undoCommandOf(path, target, ['--from', 'DATADIR', ...sessionWords])
  return new ScriptError(
    'VALUE_NOT_RETAINED',
    `The value of the change ${hex(zxid)} of ${path} was forgotten with "quorate history --forget". A server's data directory still has it, until its logs are purged. To preview putting back the node and its descendants from there: ${command}`,
  )
}

export function beginning({ beginsAt: { zxid, timeMs } }: Page): string {
  const time = timeMs > 0 ? ` (${new Date(timeMs).toISOString()})` : ''
  return `The retained history begins after zxid ${hex(zxid)}${time}, as far as you may read it.`
}
