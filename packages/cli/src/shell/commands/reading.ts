/** Commands that read nodes: get, ls, stat, getAllChildrenNumber, getEphemerals. */
import { type ChildrenPage, type Stat, ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import type { Client, Command, CommandContext } from '../command.ts'
import { CommandError } from '../command-error.ts'
import { hexDump } from '../data-text.ts'
import type { Invocation } from '../invocation.ts'
import { base64Pieces, listPieces, printPieces, textPieces } from '../long-output.ts'
import { checkPath } from '../path-check.ts'
import { statLines } from '../stat-text.ts'

const pageNames = 10_000

const get: Command = {
  name: 'get',
  usage: '[-s] [-w] [-b] [-x] path',
  options: { flags: ['s', 'w', 'b', 'x'] },
  argumentsMin: 1,
  async run(context, invocation) {
    const { path, watch } = watchedPath(context, invocation, 'get [-s] [-w] path')
    const { value, stat } = await context.client().getWithStat(path, { watch })
    printPieces(context.output, format(value, invocation))
    if (invocation.has('s')) for (const line of statLines(stat)) context.output.line(line)
  },
}

const ls: Command = {
  name: 'ls',
  usage: '[-s] [-w] [-R] path',
  options: { flags: ['s', 'w', 'R'] },
  argumentsMin: 1,
  async run(context, invocation) {
    const { output } = context
    const { path, watch } = watchedPath(context, invocation, 'ls [-w] path')
    if (invocation.has('R')) {
      await visitSubtree(context.client(), path, watch, (visited) => output.line(visited))
      return
    }
    const { children, stat } = await sortedChildren(context.client(), path, watch)
    printPieces(output, listPieces(children))
    if (invocation.has('s')) for (const line of statLines(stat)) output.line(line)
  },
}

const stat: Command = {
  name: 'stat',
  usage: '[-w] path',
  options: { flags: ['w'] },
  argumentsMin: 1,
  async run(context, invocation) {
    const { path, watch } = watchedPath(context, invocation, 'stat [-w] path')
    const found = await context.client().exists(path, { watch })
    if (found === null) throw new ZooKeeperError('NoNode', { path })
    for (const line of statLines(found)) context.output.line(line)
  },
}

const getAllChildrenNumber: Command = {
  name: 'getAllChildrenNumber',
  usage: 'path',
  argumentsMin: 1,
  async run(context, invocation) {
    const path = checkPath(invocation.arguments[0]!)
    context.output.line(String(await context.client().allChildrenNumber(path)))
  },
}

const getEphemerals: Command = {
  name: 'getEphemerals',
  usage: 'path',
  argumentsMin: 0,
  async run(context, invocation) {
    const [prefix = '/'] = invocation.arguments
    const paths = await context.client().ephemerals(checkPath(prefix))
    printPieces(context.output, listPieces(paths))
  },
}

export const readingCommands: readonly Command[] = [
  get,
  ls,
  stat,
  getAllChildrenNumber,
  getEphemerals,
]

/** Visits in zkCli's order: all children of a node, then the descendants of each child in turn. */
export async function visitSubtree(
  client: Client,
  path: string,
  watch: boolean,
  visit: (path: string) => void | Promise<void>,
): Promise<void> {
  await client.get(path, { watch })
  await visit(path)
  const unvisited = [path]
  while (unvisited.length > 0) {
    const parent = unvisited.pop()!
    const children = await childrenIfThere(client, parent, watch)
    const paths = children.map((child) => childPath(parent, child))
    for (const child of paths) await visit(child)
    for (const child of paths.toReversed()) unvisited.push(child)
  }
}

/** Reads in pages, so that a long list does not hold up the server. A watch needs the whole list in one reply. */
export async function sortedChildren(
  client: Client,
  path: string,
  watch: boolean,
): Promise<{ readonly children: readonly string[]; readonly stat: Stat }> {
  if (watch) {
    const list = await client.childrenWithStat(path, { watch })
    return { ...list, children: list.children.toSorted() }
  }
  const pages: ChildrenPage[] = []
  for await (const page of client.childrenPages(path, { limit: pageNames })) pages.push(page)
  return { children: pages.flatMap((page) => page.children), stat: pages.at(-1)!.stat }
}

/** A listed node may have been deleted before it is visited. */
async function childrenIfThere(
  client: Client,
  path: string,
  watch: boolean,
): Promise<readonly string[]> {
  return (await unless(sortedChildren(client, path, watch), 'NoNode'))?.children ?? []
}

/** The path, and whether to watch it. A watch is requested by `-w` or by the deprecated second argument. */
function watchedPath(
  { output }: CommandContext,
  invocation: Invocation,
  successor: string,
): { readonly path: string; readonly watch: boolean } {
  const [path, deprecated] = invocation.arguments
  const isDeprecated = deprecated !== undefined
  if (isDeprecated) {
    const [name] = successor.split(' ')
    output.notice(`'${name} path [watch]' has been deprecated. Please use '${successor}' instead.`)
  }
  return { path: checkPath(path!), watch: isDeprecated || invocation.has('w') }
}

function format(data: Uint8Array | null, invocation: Invocation): Iterable<string> {
  if (invocation.has('b') && invocation.has('x'))
    throw new CommandError('-b and -x cannot be used together')
  const bytes = data ?? new TextEncoder().encode('null')
  if (invocation.has('b')) return base64Pieces(bytes)
  return invocation.has('x') ? hexDump(bytes) : textPieces(bytes)
}
