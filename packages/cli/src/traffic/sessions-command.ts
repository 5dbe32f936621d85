/** `quorate sessions`. */
import type { Query } from '@quorate/admin/v1/client/route-types'
import type { Session, SessionDetail, SessionPage } from '@quorate/admin/v1/contract/sessions'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { callApi } from '../connection/admin-api.ts'
import type { AdminServer } from '../connection/admin-request.ts'
import { adminOptions, adminTargetOf, adminServerOf } from '../connection/admin-target.ts'
import { ChrootPaths } from '../connection/chroot-paths.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines } from '../terminal/text-output.ts'
import { silentMembers } from './silent-members.ts'

const pageLength = 1_000

const syntax = defineSyntax({
  name: 'sessions',
  usage: ['[TEXT|PATH|SESSION] [options]'],
  description: `Lists the client sessions of the whole ensemble. TEXT selects those whose address or
user contains it, and PATH those with an ephemeral node at or below it. Only an
administrator sees users. Sessions of the console and of commands like this come last.

With a SESSION such as 0x100000a1b2c0001, it shows that session's ephemeral nodes
and watches, or why it ended.`,
  operandsMax: 1,
  options: {
    state: {
      value: 'STATE',
      choices: ['live', 'expired', 'ended'],
      default: 'live',
      help: 'which sessions to list: live, expired, or all that have ended',
    },
    json: { help: 'print one JSON object' },
    ...adminOptions,
    timeout: { ...adminOptions.timeout, default: '1m' },
  },
  examples: ['--server zk1:2181', '10.0.0.7', '/services/orders', '--state expired'],
  exitCodes: { 0: 'success', 1: 'it failed' },
  parse(values, [operand = ''], { given }) {
    const isId = /^0x[\da-f]{1,16}$/i.test(operand)
    const id = isId ? operand.toLowerCase() : undefined
    // People type this after other tools' "session".
    const search = isId || ['list', 'ls'].includes(operand) ? '' : operand
    const target = adminTargetOf(values, given)
    return { target, id, search, state: values.state, isJson: values.json }
  },
})

export const run: Command = defineCommand(syntax, async (options, messages, output) => {
  const { target, id, search, state, isJson } = options
  const server = await adminServerOf(target, messages)
  if (id !== undefined) {
    const detail = await callApi(server, 'GET /v1/sessions/:id', { params: { id } })
    printLines(output, isJson ? [printableJson(detail)] : detailOf(detail))
    if (detail.clientAddress === null) warnOfSilence(detail, messages)
    return
  }
  const text = search.startsWith('/') ? new ChrootPaths(server).toServer(search) : search
  const all = await allPages(server, { state, search: text || undefined })
  const sessions = all.sessions.toSorted(
    (a, b) => Number(a.isConsole ?? 0) - Number(b.isConsole ?? 0),
  )
  if (isJson) output.line(printableJson({ ...all, sessions }))
  else if (sessions.length === 0) messages.warn('No session was found.')
  else printLines(output, tableOf(sessions))
  warnOfSilence(all, messages)
  if (all.isPartial === true)
    messages.warn(
      'The search left out some nodes or sessions, because of their ACLs or their number.',
    )
})

function warnOfSilence(
  { unaskedServerIds = [] }: Pick<SessionPage, 'unaskedServerIds'>,
  messages: Messages,
): void {
  const silent = silentMembers(unaskedServerIds)
  if (silent) messages.warn(`${silent}, so the addresses of the clients there are missing.`)
}

async function allPages(
  server: AdminServer,
  filter: Query<'GET /v1/sessions'>,
): Promise<SessionPage> {
  const sessions: Session[] = []
  for (let after: string | undefined; ;) {
    const query = { ...filter, limit: pageLength, after }
    const page: SessionPage = await callApi(server, 'GET /v1/sessions', { query })
    sessions.push(...page.sessions)
    if (page.next === null) return { ...page, sessions }
    after = page.next
  }
}

function tableOf(sessions: readonly Session[]): readonly string[] {
  const isLive = sessions[0]!.end === null
  const head = ['SESSION', 'STATE', 'SERVER', 'CLIENT', 'USER', 'TIMEOUT', 'EPHEMERALS']
  return alignedLines([
    [...head, ...(isLive ? ['WATCHES'] : ['ENDED', 'CAUSE'])],
    ...sessions.map(cellsOf),
  ])
}

function cellsOf(session: Session): Cell[] {
  const { id, serverId, clientAddress, isConsole, timeoutMs, ephemeralCount, end } = session
  const client = isConsole === true ? `${clientAddress} (console)` : clientAddress
  const rest = end === null ? [session.watchCount] : [formatTime(end.at), end.cause]
  return [
    id,
    stateOf(session),
    serverId,
    client,
    session.user ?? session.identities?.join(','),
    `${timeoutMs / 1_000} s`,
    ephemeralCount,
    ...rest,
  ]
}

function stateOf({ state, serverId }: Session): string {
  if (state !== 'not-connected-here') return state
  return typeof serverId === 'number' ? 'connected' : 'not seen'
}

function* detailOf(detail: SessionDetail): Iterable<string> {
  const { end, ephemerals, watches, ephemeralCount, watchCount } = detail
  yield* tableOf([detail])
  if (end !== null) {
    yield `\n${printableText(end.explanation)}`
    return
  }
  yield* listOf('Ephemeral nodes', ephemerals, ephemeralCount)
  const watched = watches.map(({ path, kind }) => `${path} (${kind})`)
  yield* listOf('Watches', watched, watchCount)
}

function* listOf(title: string, lines: readonly string[], count: number | null): Iterable<string> {
  const restCount = (count ?? 0) - lines.length
  if (lines.length === 0 && restCount <= 0) return
  yield `\n${title}:`
  for (const line of lines) yield `  ${printableText(line)}`
  if (restCount > 0) yield `  ${restCount} not listed by this server for this user`
}
