/** `quorate top`. */
import { setTimeout as delay } from 'node:timers/promises'
import type {
  BusyClient,
  Traffic,
  TrafficQuery,
  TrafficRates,
} from '@quorate/admin/v1/contract/traffic'
import { printableJson } from '@quorate/log/tools/printable-text'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { type Command, defineCommand } from '../arguments/command.ts'
import { duration } from '../arguments/duration.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import { callApi } from '../connection/admin-api.ts'
import { adminOptions, adminTargetOf, adminServersOf } from '../connection/admin-target.ts'
import { warnOfIgnoredChroot } from '../connection/chroot-paths.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import { StandardOutput } from '../terminal/text-output.ts'
import { rateText, sizeText } from './amounts.ts'
import { silentMembers } from './silent-members.ts'

const syntax = defineSyntax({
  name: 'top',
  usage: ['[options]'],
  description: `Shows the busiest clients and paths of the whole ensemble in the last few seconds,
until Ctrl-C. The TIME column estimates the share of one server's time that a client or
path uses. LIMIT is the limit (see "quorate limits") that the client last exceeded. A
path's row leaves out the traffic of busy paths below it.

Only an administrator sees identities. For other users, each path is shortened to the
deepest node that they could find by listing children.`,
  options: {
    sort: {
      value: 'COLUMN',
      choices: ['requests', 'bytes', 'events', 'time'],
      default: 'time',
      help: 'what makes a client or path busy',
    },
    rows: {
      value: 'N',
      read: whole({ max: 50 }),
      default: '10',
      help: 'how many clients and how many paths to list',
    },
    interval: {
      value: 'DURATION',
      read: duration({ minMs: 100 }),
      default: '2s',
      help: 'the time between reports',
    },
    once: { help: 'print one report and exit' },
    json: { help: 'print each report as one line of JSON' },
    ...adminOptions,
    timeout: { ...adminOptions.timeout, default: '15s' },
  },
  examples: ['--server zk1:2181 --digest-user admin', '--once --json --sort bytes'],
  exitCodes: { 0: 'success', 1: 'it failed' },
  parse: (values, _, { given }) => ({
    target: adminTargetOf(values, given),
    query: { sort: values.sort, limit: values.rows } satisfies TrafficQuery,
    intervalMs: values.interval,
    isOnce: values.once,
    isJson: values.json,
  }),
})

const transientCodes = new Set<unknown>([
  'SERVER_UNREACHABLE',
  'SERVER_STARTING',
  'UNAVAILABLE',
  'BUSY',
  'TOO_MANY_REQUESTS',
])
/** Overwrites the screen from its top, and lets the terminal clip long lines. The modes are restored within the same write. */
const frame = { start: '\u001B[H\u001B[J\u001B[?7l', end: '\u001B[?7h' }

export const run: Command = defineCommand(syntax, async (options, messages, output) => {
  const { target, query, intervalMs, isOnce, isJson } = options
  const servers = await adminServersOf(target, messages)
  const notes: string[] = []
  const isScreen =
    !isOnce &&
    !isJson &&
    output instanceof StandardOutput &&
    process.stdout.isTTY &&
    process.env['TERM'] !== 'dumb'
  // The screen would overwrite a warning.
  const warn = isScreen ? (text: string): void => void notes.push(text) : messages.warn
  warnOfIgnoredChroot(servers[0]!.connectString, { ...messages, warn })
  for (let round = 0, failureCount = 0; ; round++) {
    try {
      const server = servers[failureCount % servers.length]!
      const traffic = await callApi(server, 'GET /v1/traffic', { query })
      if (isJson) output.line(printableJson({ time: new Date().toISOString(), ...traffic }))
      else if (isScreen) output.line(screenOf(traffic, notes))
      else output.line((round > 0 ? '\n' : '') + linesOf(traffic).join('\n'))
      output.flush()
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (round === 0 || !transientCodes.has(code)) throw error
      failureCount++
      messages.warn(`${message} Trying again.`)
    }
    if (isOnce) return
    await delay(intervalMs)
  }
})

/** Drops the least busy rows until the report fits the terminal's height. */
function screenOf(traffic: Traffic, notes: readonly string[]): string {
  let lines = linesOf(traffic)
  const height = (process.stdout.rows || Infinity) - notes.length
  for (let rows = 50; lines.length >= height && rows > 0; rows--)
    lines = linesOf({
      ...traffic,
      clients: traffic.clients.slice(0, rows),
      paths: traffic.paths.slice(0, rows),
    })
  return frame.start + [...notes, ...lines].join('\n') + frame.end
}

const rateTitles = ['REQ/S', 'BYTES/S', 'EVENTS/S', 'TIME']

function linesOf({ total, clients, paths, isRedacted, unaskedServerIds }: Traffic): string[] {
  const [requests, bytes, events, time] = rateCells(total)
  const silent = silentMembers(unaskedServerIds)
  const lines = [
    `${new Date().toTimeString().slice(0, 8)}  ${requests} requests/s, ${bytes}/s, ${events} events/s, time ${time}`,
    ...(silent ? [`${silent}, so the traffic there is missing.`] : []),
    ...(isRedacted ? ['Log in as an administrator to see identities and all paths.'] : []),
    '',
  ]
  if (clients.length === 0) return [...lines, 'No traffic.']
  const head = [
    ...rateTitles,
    'ADDRESS',
    'PATH',
    'NAME',
    'IDENTITY',
    'LIMIT',
    'WATCHES',
    'CONN/S',
    'SERVER',
    'SESSION',
  ]
  const rows = clients.map(clientCells)
  // Columns without any value would push the others off the screen.
  const used = (cells: readonly Cell[]): Cell[] =>
    cells.filter((_, at) => rows.some((row) => row[at] !== null))
  return [
    ...lines,
    ...alignedLines([head, ...rows].map(used)),
    '',
    ...alignedLines([
      [...rateTitles, 'PATH'],
      ...paths.map((row) => [...rateCells(row), row.path]),
    ]),
  ]
}

function clientCells(client: BusyClient): Cell[] {
  const { address: host, port, path, name, identities, limit } = client
  return [
    ...rateCells(client),
    port === null ? host : formatHostPort({ host, port }),
    ...[path, name, identities.join(',') || null, limit].map(clipped),
    client.watches,
    rateText(client.connectsPerSecond),
    client.serverId,
    client.sessionId ?? 'closed',
  ]
}

/** One client's long text must not hide the columns of all others. */
function clipped(text: string | null): Cell {
  return text !== null && text.length > 60 ? `${text.slice(0, 59)}…` : text
}

function rateCells(rates: TrafficRates): string[] {
  return [
    rateText(rates.requestsPerSecond),
    sizeText(rates.bytesPerSecond),
    rateText(rates.eventsPerSecond),
    `${rateText(rates.timeMsPerSecond / 10)}%`,
  ]
}
