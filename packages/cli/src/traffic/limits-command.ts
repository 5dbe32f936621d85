/** `quorate limits`, and its subcommands `list`, `set` and `remove`. */
import { withStraysNamed } from '@quorate/admin/v1/client/stray-characters'
import type { LimitInUse, LimitSetting, LimitSubject } from '@quorate/admin/v1/contract/traffic'
import { counted } from '@quorate/protocol/platform/message-parts'
import { printableJson } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand, defineListingGroup } from '../arguments/command.ts'
import { defineSyntax, type Values } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import { callApi } from '../connection/admin-api.ts'
import type { AdminServer } from '../connection/admin-request.ts'
import { adminOptions, adminTargetOf, adminServerOf } from '../connection/admin-target.ts'
import { ChrootPaths, warnOfIgnoredChroot } from '../connection/chroot-paths.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines } from '../terminal/text-output.ts'
import { rateText, readSize, sizeText } from './amounts.ts'
import { silentMembers } from './silent-members.ts'

const exitCodes = { 0: 'success', 1: 'it failed' }
const subjectUsage = '(--identity ID | --address CIDR | --path PATH)'
const subjectOptions = {
  identity: {
    value: 'ID',
    help: 'the clients with this identity: user:NAME, digest:USER, sasl:PRINCIPAL or x509:SUBJECT',
  },
  address: { value: 'CIDR', help: 'the clients at this IP address or in this range' },
  path: {
    value: 'PATH',
    help: 'the requests for this node and its descendants, relative to any chroot',
  },
} as const

function subjectOf(values: Values<typeof subjectOptions>): LimitSubject {
  const [kind, other] = (['identity', 'address', 'path'] as const).filter(
    (it) => values[it] !== undefined,
  )
  if (kind === undefined || other !== undefined)
    throw new Error('Give exactly one of --identity, --address and --path')
  if (kind === 'identity' && /^(?:user|digest):.*:/s.test(values[kind]!))
    throw new Error('Invalid --identity: expected user:NAME or digest:USER, without a password')
  return { kind, subject: values[kind]! }
}

/** Limits are stored and listed with full paths. */
function resolved<Limit extends LimitSubject>(
  limit: Limit,
  server: AdminServer,
  { say }: Messages,
): Limit {
  if (limit.kind !== 'path') return limit
  const paths = new ChrootPaths(server)
  const subject = paths.toServer(limit.subject)
  if (subject !== limit.subject)
    say(`In the chroot ${paths.chroot}, ${limit.subject} is ${subject}.`)
  return { ...limit, subject }
}

const list = defineCommand(
  defineSyntax({
    name: 'limits list',
    usage: ['[options]'],
    description: `Lists the limits, with the requests per second that each one matches, delays and refuses
on all members. A --report-only limit shows what it would have delayed and refused. Needs an
administrator.`,
    options: { json: { help: 'print one JSON object' }, ...adminOptions },
    examples: ['--server zk1:2181'],
    exitCodes,
    parse: (values, _, { given }) => ({
      target: adminTargetOf(values, given),
      isJson: values.json,
    }),
  }),
  async ({ target, isJson }, messages, output) => {
    const server = await adminServerOf(target, messages)
    const answer = await callApi(server, 'GET /v1/limits')
    if (answer.limits.some(({ kind }) => kind === 'path'))
      warnOfIgnoredChroot(server.connectString, messages)
    const head = ['KIND', 'SUBJECT', 'LIMIT', 'MODE', 'MATCHED/S', 'DELAYED/S', 'REFUSED/S']
    if (isJson) printLines(output, [printableJson(answer)])
    else if (answer.limits.length === 0) messages.say('No limits are set.')
    else printLines(output, alignedLines([head, ...answer.limits.map(cellsOf)]))
    const silent = silentMembers(answer.unaskedServerIds)
    if (silent) messages.warn(`${silent}. Apache ZooKeeper enforces no limits.`)
  },
)

const set = defineCommand(
  defineSyntax({
    name: 'limits set',
    usage: [`${subjectUsage} [options]`],
    description: `Sets a limit, and replaces any earlier one for the same identity, address or path. It
takes effect within about a second, and survives restarts. Needs an administrator.

Each server enforces the limit on its own clients, as with maxClientCnxns. All matching
requests count together towards --requests and --bytes, and are delayed above those rates.
A request that exceeds --sessions, --watches or --value-size fails with QuotaExceeded.
Superusers and the servers' own sessions are exempt.`,
    options: {
      ...subjectOptions,
      requests: { value: 'N', read: whole(), help: 'requests per second' },
      bytes: {
        value: 'SIZE',
        read: readSize,
        help: 'bytes of requests and replies per second, such as 10MB (1KB is 1,024 bytes)',
      },
      sessions: {
        value: 'N',
        read: whole({ min: 0 }),
        help: 'connected sessions; all requests of sessions beyond this number fail',
      },
      watches: { value: 'N', read: whole({ min: 0 }), help: 'watches of each session' },
      'value-size': {
        value: 'SIZE',
        read: readSize,
        help: 'the size of each value that is written, such as 100KB',
      },
      'report-only': { help: 'count and log what exceeds the limit, but allow it' },
      ...adminOptions,
    },
    examples: [
      '--path /jobs --requests 500 --digest-user admin',
      '--address 10.1.0.0/16 --bytes 10MB --report-only --digest-user admin',
    ],
    exitCodes,
    parse(values, _, { given }) {
      const limit: LimitSetting = {
        ...subjectOf(values),
        requestsPerSecond: values.requests,
        bytesPerSecond: values.bytes,
        sessions: values.sessions,
        watches: values.watches,
        valueBytes: values['value-size'],
        isReportOnly: values['report-only'],
      }
      if (measuresText(limit) === '')
        throw new Error(
          'Give at least one of --requests, --bytes, --sessions, --watches and --value-size',
        )
      return { target: adminTargetOf(values, given), limit }
    },
  }),
  async ({ target, limit: typed }, messages) => {
    const server = await adminServerOf(target, messages)
    const limit = resolved(typed, server, messages)
    const { warning, replaced } = await callApi(server, 'PUT /v1/limits', { body: limit })
    const scope = limit.isReportOnly
      ? 'It only reports.'
      : 'Each server enforces it on its own clients.'
    messages.say(
      `Set the limit of ${limit.kind} ${limit.subject}: ${measuresText(limit)}. ${scope}`,
    )
    const dropped = replaced && measuresText(replaced, (measure) => limit[measure] === undefined)
    if (dropped)
      messages.warn(
        `This replaces the earlier limit, and ends its ${dropped}. To keep that, set all measures in one command.`,
      )
    if (warning !== undefined) messages.warn(warning)
  },
)

const remove = defineCommand(
  defineSyntax({
    name: 'limits remove',
    usage: [`${subjectUsage} [options]`],
    description:
      'Removes a limit. Give its identity, address or path as "quorate limits" lists it, without any chroot.\nNeeds an administrator.',
    options: { ...subjectOptions, ...adminOptions },
    examples: ['--path /jobs --digest-user admin'],
    exitCodes,
    parse: (values, _, { given }) => ({
      target: adminTargetOf(values, given),
      limit: subjectOf(values),
    }),
  }),
  async ({ target, limit: typed }, messages) => {
    const server = await adminServerOf(target, messages)
    const limit = resolved(typed, server, messages)
    await callApi(server, 'DELETE /v1/limits', { query: limit })
    messages.say(`Removed the limit of ${limit.kind} ${limit.subject}.`)
  },
)

export const run: Command = defineListingGroup({
  name: 'limits',
  description:
    'Limits the traffic of an identity, an address range or a subtree. The default command is list.',
  examples: ['--server zk1:2181', 'set --path /jobs --requests 500 --digest-user admin'],
  commands: {
    list: { summary: 'show the limits and their current use', load: async () => ({ run: list }) },
    set: { summary: 'set or replace a limit', load: async () => ({ run: set }) },
    remove: { summary: 'remove a limit', load: async () => ({ run: remove }) },
  },
})

function cellsOf(limit: LimitInUse): Cell[] {
  return [
    limit.kind,
    withStraysNamed(limit.subject),
    measuresText(limit),
    limit.isReportOnly ? 'report' : 'enforce',
    ...[limit.matchedPerSecond, limit.delayedPerSecond, limit.refusedPerSecond].map(rateText),
  ]
}

const textByMeasure = {
  requestsPerSecond: (amount: number) => `${amount} requests/s`,
  bytesPerSecond: (amount: number) => `${sizeText(amount)}/s`,
  sessions: (amount: number) => counted(amount, 'session'),
  watches: (amount: number) => `${amount} watches/session`,
  valueBytes: (amount: number) => `${sizeText(amount)}/value`,
}
type Measure = keyof typeof textByMeasure

function measuresText(
  limit: LimitSetting,
  isWanted: (measure: Measure) => boolean = () => true,
): string {
  return (Object.keys(textByMeasure) as Measure[])
    .filter((measure) => limit[measure] !== undefined && isWanted(measure))
    .map((measure) => textByMeasure[measure](limit[measure]!))
    .join(', ')
}
