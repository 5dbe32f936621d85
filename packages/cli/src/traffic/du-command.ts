/** `quorate du`. */
import type { TreeUsage, TreeUsageQuery } from '@quorate/admin/v1/contract/tree-usage'
import { counted, formatAge } from '@quorate/protocol/platform/message-parts'
import { printableJson } from '@quorate/log/tools/printable-text'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { type Command, defineCommand } from '../arguments/command.ts'
import { duration } from '../arguments/duration.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import { callApi } from '../connection/admin-api.ts'
import { adminOptions, adminTargetOf, adminServerOf } from '../connection/admin-target.ts'
import { ChrootPaths } from '../connection/chroot-paths.ts'
import { alignedLines } from '../status/columns.ts'
import { printLines } from '../terminal/text-output.ts'
import { sizeText } from './amounts.ts'
import { silentMembers } from './silent-members.ts'

const syntax = defineSyntax({
  name: 'du',
  usage: ['[PATH] [options]'],
  description: `Lists the largest subtrees of PATH, by default /, while the ensemble runs. Each row
covers a node and all its descendants, except in the CHILDREN column. Subtrees that you
may not read are skipped. WATCHES counts the watches on all servers.

To find leaked nodes, sort by STALE: the persistent nodes without children whose value
has not changed for the time in --stale. CHANGED is the age of the newest value.`,
  operandsMax: 1,
  options: {
    depth: {
      value: 'N',
      read: whole({ min: 0, max: 16 }),
      default: '2',
      help: 'the levels below PATH to list',
    },
    sort: {
      value: 'COLUMN',
      choices: ['nodes', 'bytes', 'ephemerals', 'watches', 'stale'],
      default: 'nodes',
      help: 'what makes a subtree large',
    },
    rows: {
      value: 'N',
      read: whole({ max: 1000 }),
      default: '40',
      help: 'the most subtrees to list',
    },
    stale: {
      value: 'DURATION',
      read: duration({ minMs: 0, maxMs: 3_650 * 86_400_000 }),
      default: '7d',
      help: 'the age from which a node is stale',
    },
    'time-limit': {
      value: 'DURATION',
      read: duration({ maxMs: 3_600_000 }),
      default: '5m',
      help: 'print partial totals after this time',
    },
    json: { help: 'print one JSON object' },
    ...adminOptions,
  },
  examples: ['--server zk1:2181', '/jobs --depth 1 --sort stale --stale 1d'],
  exitCodes: { 0: 'success', 1: 'it failed, or reached the time limit' },
  parse(values, [path = '/'], { given }) {
    const query: TreeUsageQuery = {
      path: checkedPath('path', path),
      depth: values.depth,
      sort: values.sort,
      limit: values.rows,
      staleMs: values.stale,
      durationMs: values['time-limit'],
    }
    return { target: adminTargetOf(values, given), query, isJson: values.json }
  },
})

export const run: Command = defineCommand(
  syntax,
  async ({ target, query, isJson }, messages, output) => {
    const server = await adminServerOf(target, messages)
    const timeoutMs = Math.min(server.timeoutMs + query.durationMs, 2 ** 31 - 1)
    const paths = new ChrootPaths(server)
    const asked = { ...query, path: paths.toServer(query.path) }
    const usage = await callApi({ ...server, timeoutMs }, 'GET /v1/usage', { query: asked })
    for (const row of usage.subtrees) row.path = paths.toClient(row.path)
    printLines(output, isJson ? [printableJson(usage)] : tableOf(usage))
    for (const gap of gapsOf(usage)) messages.warn(gap)
    return usage.stoppedBy === null ? 0 : 1
  },
)

function* tableOf({ subtrees, nowMs, omittedCount }: TreeUsage): Iterable<string> {
  yield* alignedLines([
    ['NODES', 'BYTES', 'EPHEMERALS', 'WATCHES', 'STALE', 'CHILDREN', 'CHANGED', 'PATH'],
    ...subtrees.map((row) => [
      row.nodes,
      sizeText(row.bytes),
      row.ephemerals,
      row.watches,
      row.stale,
      row.childCount,
      row.changedAtMs > 0 ? formatAge(nowMs - row.changedAtMs) : null,
      row.path,
    ]),
  ])
  if (omittedCount > 0) yield `Not listed: ${counted(omittedCount, 'smaller subtree')} (--rows).`
}

function* gapsOf(usage: TreeUsage): Iterable<string> {
  const { stoppedBy, visitedCount, deniedCount, unaskedServerIds, areWatchesPartial } = usage
  if (stoppedBy !== null)
    yield `Stopped after ${counted(visitedCount, 'node')}, so the totals are too low. Raise --time-limit, or name a smaller subtree.`
  if (deniedCount > 0) yield `Skipped ${counted(deniedCount, 'subtree')} that you may not read.`
  const silent = silentMembers(unaskedServerIds)
  if (silent) yield `${silent}, so the watches there are missing.`
  if (areWatchesPartial)
    yield 'There are too many watches to count them all, so some counts are too low.'
}
