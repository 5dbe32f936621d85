/** `quorate partitions list`. */
import { parseArgs } from 'node:util'
import { printableText } from '@quorate/log'
import type { GroupSummary, PartitionOverview, UnitSummary } from '@quorate/partition'
import { type Messages, runDataTool } from '../backup/data-tool.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { connectionHelp } from '../connection/connection-flags.ts'
import {
  type Client,
  type SessionArguments,
  sessionArgumentsOf,
  sessionFlags,
  sessionHelp,
  withSession,
} from '../export/tool-session.ts'
import { alignedLines, type Cell } from '../status/columns.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { ask, groupNumber } from './ask.ts'

const usage = `usage: quorate partitions list [options]

Shows the groups with their servers, leaders and load, the units, and the last
decisions of the balancer. Group 0 is the root group. Needs the READ permission on /
and on the other nodes above the units.

options
  --group GROUP                 list only the units of this group
  --no-units                    leave out the units
  --json                        print one JSON object
${sessionHelp}
  --help                        print this help

${connectionHelp}

exit codes: 0 success, 1 it failed, 2 invalid arguments
`

const decisionsShown = 5
/** The number of rows whose columns are aligned together. A longer list is printed in several such blocks. */
const blockLength = 10_000

interface ListArguments extends SessionArguments {
  readonly group: number | undefined
  readonly listsUnits: boolean
  readonly isJson: boolean
}

export function runList(args: readonly string[], output: TextOutput): Promise<number> {
  return runDataTool({ name: 'partitions list', usage, parse, work }, args, output)
}

function parse(args: string[]): ListArguments {
  const { values } = parseArgs({
    args,
    options: {
      ...sessionFlags,
      group: { type: 'string' },
      'no-units': { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
    },
  })
  return {
    ...sessionArgumentsOf(values),
    group: values.group === undefined ? undefined : groupNumber('--group', values.group),
    listsUnits: !values['no-units'],
    isJson: values.json,
  }
}

function work(options: ListArguments, messages: Messages, output: TextOutput): Promise<void> {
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
    else for (const line of textLines(overview, units)) output.line(line)
    output.flush()
  })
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
): Iterable<string> {
  yield printableText(
    `Units match ${patterns.join(', ')}. The number of groups is set to ${groupsSetting}.`,
  )
  yield ''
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
  const { id, state, leaderId, servers, behind, unitCount, nodeCount, dataBytes } = group
  const names = servers.map((server) => (behind.includes(server) ? `${server}(behind)` : server))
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
