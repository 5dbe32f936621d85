/** `quorate history --restore`: puts an earlier value of one node back. */
import type { Acl, HistoryEntry, NodeHistory, Stat, ZooKeeperError, Zxid } from '@quorate/client'
import { hex, statFields } from '@quorate/client/internal'
import { printableJson } from '@quorate/log'
import type { Client } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import type { ScriptArguments } from './script-command.ts'
import { ScriptError } from './script-error.ts'
import { written } from './write-outcome.ts'

export interface RestoreArguments extends ScriptArguments {
  readonly restored: Zxid | undefined
  readonly version: number | undefined
  readonly acl: readonly Acl[] | undefined
}

export type Entry = HistoryEntry<Uint8Array | null>
export type Page = NodeHistory<Uint8Array | null>
export type Pages = AsyncIterable<Page>

export const aclAdvice = 'The history does not show the old ACL; world:anyone:cdrwa is open to all.'

export async function restore(
  zk: Client,
  pages: Pages,
  options: RestoreArguments,
  { say }: Messages,
  output: TextOutput,
): Promise<void> {
  const { path, acl } = options
  const present = await zk.exists(path)
  const entry = await entryAt(pages, path, options.restored!)
  const version = options.version ?? present?.version
  const stat =
    present === null || acl !== undefined
      ? await recreate(zk, options, entry)
      : await written(zk.set(path, entry.value!, { version: version! }))
  if (options.isJson) output.line(printableJson({ path, ...statFields(stat) }))
  else say(`Restored the value of ${path} from ${hex(entry.zxid)} as version ${stat.version}.`)
}

/** The node gets its value in the same write, so that no reader sees it empty. Its ACL is not guessed, since that could expose the value. */
async function recreate(zk: Client, { path, acl }: RestoreArguments, entry: Entry): Promise<Stat> {
  if (isEphemeral(entry)) {
    const message = `${path} was ephemeral, and would become permanent. Its owner must create it again.`
    throw new ScriptError('NoNode', message)
  }
  if (acl === undefined) {
    const message = `${path} does not exist. To create it with this value, add --acl ACL. ${aclAdvice}`
    throw new ScriptError('NoNode', message)
  }
  try {
    return (await written(zk.createWithStat(path, entry.value, { acl }))).stat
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
async function entryAt(pages: Pages, path: string, zxid: Zxid): Promise<Entry> {
  const change = `change ${hex(zxid)} of ${path}`
  let isDeletion = false
  let last: Page | undefined
  for await (last of pages)
    for (const entry of last.entries) {
      if (entry.zxid !== zxid) continue
      if (entry.error !== undefined) throw entry.error
      if (entry.value !== undefined) return entry
      isDeletion = entry.type === 'deleted'
      const missing = `No server has found the value of the ${change}. Raise --timeout for a longer search, or use "quorate undo --from" with a backup.`
      if (!isDeletion) throw new ScriptError('VALUE_NOT_RETAINED', missing)
    }
  const message = isDeletion
    ? `The ${change} is a deletion. To undo it, pass the zxid of the change before it.`
    : `There is no ${change} that you may read. ${beginning(last!)}`
  throw new ScriptError('VALUE_NOT_RETAINED', message)
}

export function beginning({ beginsAt: { zxid, timeMs } }: Page): string {
  const time = timeMs > 0 ? ` (${new Date(timeMs).toISOString()})` : ''
  return `The retained history begins after zxid ${hex(zxid)}${time}.`
}
