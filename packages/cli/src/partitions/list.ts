/** `quorate partitions list`. */
import { printableText } from '@quorate/log/tools/printable-text'
import type {
  GroupSummary,
  PartitionOverview,
  UnitSummary,
} from '@quorate/partition/admin/admin-messages'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { warnOfIgnoredChroot } from '../connection/chroot-paths.ts'
import {
  type Client,
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
  withSession,
} from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import { ask, groupNumber } from './ask.ts'

const decisionsShown = 5
/** The number of rows whose columns are aligned together. A longer list is printed in several such blocks. */
const blockLength = 10_000

interface ListArguments extends SessionArguments {
  readonly group: number | undefined
  readonly listsUnits: boolean
  readonly isJson: boolean
}

const syntax = defineSyntax({
  name: 'partitions list',
  usage: ['[options]'],
  description: `Shows each partition group's servers, leader and load, the units (subtrees that move
between groups), and the last decisions of the balancer. Group 0 is the root group. Needs
the READ permission on every ancestor of the units, including /.`,
  options: {
    group: { value: 'GROUP', read: groupNumber, help: 'list only the units of this group' },
    'no-units': { help: 'leave out the units' },
    json: { help: 'print one JSON object' },
    ...sessionOptions,
  },
  examples: ['--no-units --server zk1:2181'],
  exitCodes: { 0: 'success', 1: 'it failed' },
  parse: (values, _, { given }): ListArguments => ({
    ...sessionArgumentsOf(values, given),
    group: values.group,
    listsUnits: !values['no-units'],
    isJson: values.json,
  }),
})

export const run: Command = defineCommand(syntax, work)

function work(options: ListArguments, messages: Messages, output: TextOutput): Promise<void> {
  warnOfIgnoredChroot(options.servers, messages)
  return withSession(options, messages, async (zk) => {
    const { group, listsUnits, isJson } = options
    const overview = await ask(zk, 'overview', {})
    const ids = overview.groups.map(({ id }) => id)
    if (group !== undefined && !ids.includes(group)) {
      const message = `There is no group ${group}. The groups are ${ids.join(', ')}.`
      throw new DataToolError('PARTITION_NO_GROUP', message)
    }
    const units = listsUnits ? await allUnits(zk, group) : undefined
    if (isJson) output.line(JSON.stringify({ ...overview, units }))
    else for (const line of textLines(overview, units, await serverLines(zk))) output.line(line)
    output.flush()
  })
}

/** The host of each server ID, unless the server is standalone or the user may not read the membership. */
async function serverLines(zk: Client): Promise<readonly string[]> {
  const { config } = await zk.getConfig().catch(() => ({ config: '' }))
  if (!config.includes('server.')) return []
  const membership = parseMembership(config, { multiAddressEnabled: true })
  return [printableText(`Servers: ${labelsIn(membership, ...membership.memberById.keys())}.`)]
}

async function allUnits(zk: Client, group: number | undefined): Promise<UnitSummary[]> {
  const units: UnitSummary[] = []
  const filter = group === undefined ? {} : { group }
  for (let cursor = {}; ;) {
    const page = await ask(zk, 'units', { ...filter, ...cursor })
    units.push(...page.units)
    if (page.next === null) return units
    cursor = { after: page.next }
  }
}

function* textLines(
  { patterns, groupsSetting, groups, decisions }: PartitionOverview,
  units: readonly UnitSummary[] | undefined,
  servers: readonly string[],
): Iterable<string> {
  yield printableText(
    `Units match ${patterns.join(', ')}. The number of groups is set to ${groupsSetting}.`,
  )
  yield* [...servers, '']
  const head = ['GROUP', 'STATE', 'LEADER', 'SERVERS', 'UNITS', 'WRITES/S', 'ZNODES', 'BYTES']
  yield* alignedLines([head, ...groups.map(groupRow)])
  if (units?.length === 0) yield* ['', 'No units.']
  for (let start = 0; start < (units?.length ?? 0); start += blockLength) {
    const rows = units!.slice(start, start + blockLength).map(unitRow)
    yield ''
    yield* alignedLines([['UNIT', 'GROUP', 'WRITES/S', 'ZNODES', 'BYTES', 'NOTE'], ...rows])
  }
  if (decisions.length > 0) yield* ['', 'Last decisions']
  for (const { atMs, reason } of decisions.slice(0, decisionsShown))
    yield printableText(`  ${timeText(atMs)}  ${reason}`)
}

function groupRow(group: GroupSummary): Cell[] {
  const { id, state, leaderId, servers, behind, unreachable, unitCount, nodeCount, dataBytes } =
    group
  const names = servers.map((server) => {
    if (unreachable?.includes(server) === true) return `${server}(unreachable)`
    return behind.includes(server) ? `${server}(behind)` : server
  })
  const name = id === 0 ? '0 (root)' : id
  return [
    name,
    state,
    leaderId,
    names.join(',') || null,
    unitCount,
    rateOf(group),
    nodeCount,
    dataBytes,
  ]
}

function unitRow(summary: UnitSummary): Cell[] {
  const { unit, group, nodeCount, dataBytes, move, restUntilMs } = summary
  let note = restUntilMs === null ? '' : `stays until ${timeText(restUntilMs)}`
  if (move !== null) note = `moving from ${move.from} to ${move.to} (${move.phase})`
  return [unit, group, rateOf(summary), nodeCount, dataBytes, note]
}

function rateOf({ writesPerSecond }: GroupSummary | UnitSummary): Cell {
  return writesPerSecond === null ? null : Math.round(writesPerSecond)
}

function timeText(epochMs: number): string {
  return new Date(epochMs).toISOString().replace(/\.\d+Z$/, 'Z')
}
