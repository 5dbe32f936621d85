/** `quorate history`: lists the retained changes of a node, or puts an earlier value back. */
import { isUtf8 } from 'node:buffer'
import { hex, historyFields } from '@quorate/client/node/json-fields'
import type { UndoRequest } from '@quorate/data-tools/undo/undo-request'
import { printableJson } from '@quorate/log/tools/printable-text'
import type { Command } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import { type Client, sessionOptions } from '../connection/tool-session.ts'
import { readZxid } from '../arguments/zxid.ts'
import { aclOf, aclOption } from '../connection/acl-option.ts'
import { dataText } from '../shell/data-text.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { givenWords, undoCommandOf } from '../undo/undo-words.ts'
import { forget, type ForgetArguments } from './forget-values.ts'
import {
  aclAdvice,
  beginning,
  type Entry,
  isEphemeral,
  type Page,
  type Pages,
  restore,
  type RestoreArguments,
} from './history-restore.ts'
import { defineScript, inSession, scriptArgumentsOf, scriptOptions } from './script-command.ts'
import { exitCodesWith } from './script-error.ts'

interface HistoryArguments extends RestoreArguments, ForgetArguments {
  readonly limit: number
  readonly forgets: boolean
}

type OtherServers = NonNullable<UndoRequest['otherServers']>

const pageEntries = 1000
const shownValueLength = 80
const heading = ['TIME', 'ZXID', 'TYPE', 'VERSION', 'SESSION', 'ADDRESS', 'IDENTITY', 'VALUE']

export const run: Command = defineScript(
  defineSyntax({
    name: 'history',
    usage: [
      'PATH [options]',
      'PATH --restore ZXID [--if-version N | --acl ACL] [options]',
      'PATH --forget [--yes] [options]',
    ],
    description: `Lists the retained changes of a node, newest first, and says where the retained
history begins. The node need not exist any more. The type "existing" marks the state
before the first retained change. To see the writer's session, address and identity, you
need the ADMIN permission on the node. With --json, the last line has "beginsAt" (the
start of the retained history), and "hasMore" if --limit left out changes. Apache
ZooKeeper keeps no history.`,
    operandsMax: 1,
    options: {
      limit: { value: 'N', short: 'n', read: whole(), help: 'list only the newest N changes' },
      restore: {
        value: 'ZXID',
        read: readZxid,
        help: 'set the node to the value that it had after this change',
      },
      'if-version': {
        value: 'N',
        short: 'v',
        read: whole({ min: 0 }),
        help: 'restore only if the node has this version (default: its version when the command starts)',
      },
      acl: aclOption(
        'restore a deleted node, as a persistent node with this ACL of the form scheme:id:cdrwa',
      ),
      forget: {
        help: 'hide the earlier values of the node and all its descendants from the history and from undo',
      },
      yes: { help: 'on a terminal, do not ask before --forget affects other nodes' },
      ...scriptOptions,
    },
    examples: [
      '/app/config',
      '/app/config --restore 0x10000002a --if-version 3',
      '/app/deleted --restore 0x10000002a --acl world:anyone:cdrwa',
      '/app/password --forget',
    ],
    exitCodes: exitCodesWith(101, 103, 110, 121),
    parse(values, operands, { given }): HistoryArguments {
      const { limit = Infinity, restore: restored, 'if-version': version } = values
      const acl = aclOf(values)
      for (const name of ['if-version', 'acl'] as const)
        if (restored === undefined && given.has(name)) throw new Error(`--${name} needs --restore`)
      if (version !== undefined && acl !== undefined)
        throw new Error('--acl is for a deleted node, so it cannot be combined with --if-version')
      if (restored !== undefined && given.has('limit'))
        throw new Error('--limit cannot be combined with --restore')
      if (values.forget && (restored !== undefined || given.has('limit')))
        throw new Error('--forget cannot be combined with --restore or --limit')
      if (values.yes && !values.forget) throw new Error('--yes needs --forget')
      const sessionWords = givenWords(values, given, Object.keys(sessionOptions))
      return {
        ...scriptArgumentsOf(values, operands, given),
        limit,
        forgets: values.forget,
        isConfirmed: values.yes,
        restored,
        version,
        acl,
        sessionWords,
      }
    },
  }),
  (options, messages, output) =>
    inSession(options, messages, async (zk, credentials) => {
      if (options.forgets) return forget(zk, options, messages, output)
      const pages = pagesOf(zk, options, async () =>
        (await import('../undo/other-servers.ts')).otherServers(zk, options, credentials, messages),
      )
      if (options.restored !== undefined) return restore(zk, pages, options, messages, output)
      const isEmpty = await (options.isJson
        ? listJson(pages, options.path, output)
        : listTable(pages, options, messages, output))
      // A readable node has at least one entry, so this fails with NoNode or NoAuth.
      if (isEmpty) await zk.get(options.path)
    }),
)

/** Other members may have a value that the connected one lacks. The table does not wait for them. */
async function* pagesOf(zk: Client, options: HistoryArguments, others: OtherServers): Pages {
  const { path, limit, restored } = options
  let before: string | undefined
  let left = limit
  do {
    const request = { before, limit: Math.min(left, pageEntries) }
    const page = await zk.history(path, request)
    const isNeeded = ({ zxid }: Entry): boolean => (restored ? zxid === restored : options.isJson)
    const gap = page.entries.find((it) => it.isValueMissing && isNeeded(it))
    for (const withServer of gap ? await others() : [])
      if (gap?.isValueMissing)
        await withServer(async (other) => {
          const { entries } = await other.history(path, request)
          const { value } = entries.find((it) => it.zxid === gap.zxid) ?? {}
          Object.assign(gap, { value, isValueMissing: value === undefined })
        })
    yield page
    before = page.next
    left -= page.entries.length
  } while (before !== undefined && left > 0)
}

/**
 * Each line is one change. Without any, the only line has just the path and the beginning.
 * @returns whether there is no change
 */
async function listJson(pages: Pages, path: string, output: TextOutput): Promise<boolean> {
  let held: object | undefined
  let last: Page | undefined
  for await (last of pages)
    for (const entry of last.entries) {
      if (held !== undefined) output.line(printableJson({ path, ...held }))
      held = historyFields(entry)
    }
  const { zxid, timeMs } = last!.beginsAt
  const more = last!.next === undefined ? {} : { hasMore: true }
  output.line(printableJson({ path, ...held, beginsAt: { zxid: hex(zxid), timeMs }, ...more }))
  return held === undefined
}

/** @returns whether there is no change */
async function listTable(
  pages: Pages,
  options: HistoryArguments,
  { say }: Messages,
  output: TextOutput,
): Promise<boolean> {
  let deletion: Entry | undefined
  const newest: Entry[] = []
  let last: Page | undefined
  for await (last of pages) {
    const { entries } = last
    if (entries.length === 0) continue
    const lines = alignedLines([heading, ...entries.map(rowOf)])
    for (const line of lines.slice(newest.length === 0 ? 0 : 1)) output.line(line)
    deletion ??= entries.find(
      (it, at) => it.type === 'deleted' && !isEphemeral(it.stat ? it : (entries[at + 1] ?? it)),
    )
    newest.push(...entries.slice(0, 2 - newest.length))
  }
  const more = last!.next === undefined ? '' : ' Raise --limit to look for older changes.'
  say(beginning(last!) + more)
  if (deletion !== undefined) {
    // Another partition group may have the same zxid.
    const target = { deleted: true, toZxid: deletion.zxid - 1, toTimeMs: deletion.timeMs - 1 }
    say(
      `To preview bringing back the deleted subtree: ${undoCommandOf(options.path, target, options.sessionWords)}`,
    )
  }
  const [latest, before] = newest
  if (latest?.type === 'deleted' && before?.value !== undefined && !isEphemeral(before)) {
    say(`To create only this node, run this command with --restore ${hex(before.zxid)} --acl ACL.`)
    say(aclAdvice)
  }
  return latest === undefined
}

function rowOf(entry: Entry): readonly Cell[] {
  const { timeMs, zxid, type, stat, sessionId, address, identities } = entry
  const time = timeMs > 0 ? new Date(timeMs).toISOString() : undefined
  const session = sessionId === undefined ? undefined : hex(sessionId)
  const identity = identities.length === 0 ? undefined : identities.join(',')
  return [time, hex(zxid), type, stat?.version, session, address, identity, valueText(entry)]
}

/** The table escapes control characters. Quotes tell a value from a remark in parentheses. */
function valueText({ value, error, isValueMissing, isForgotten }: Entry): Cell {
  if (isForgotten) return '(forgotten)'
  if (error !== undefined) return '(no permission)'
  if (isValueMissing) return '(not retained)'
  if (value === undefined || value === null) return value
  if (!isUtf8(value) || value.includes(0)) return `(binary, ${value.length} bytes)`
  const text = dataText(value)
  if (text.length <= shownValueLength) return `"${text}"`
  return `"${text.slice(0, shownValueLength).toWellFormed()}"... (${value.length} bytes)`
}
