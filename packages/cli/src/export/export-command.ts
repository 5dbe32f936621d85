/** `quorate export`: writes a subtree as JSON. */
import { counted } from '@quorate/data-tools/reporting'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import {
  type Client,
  isSystemPath,
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
  withSession,
} from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { PrivateFile } from '../backup/private-file.ts'
import { checkedPath, headLine, nodeCountMax, nodeToJson } from './export-format.ts'
import { SubtreeReader } from './subtree-reader.ts'
import { startProgress } from '../terminal/progress.ts'

interface ExportArguments extends SessionArguments {
  readonly root: string
  readonly file: string | undefined
  readonly readsAcls: boolean
  readonly skipsUnreadable: boolean
}

const syntax = defineSyntax({
  name: 'export',
  usage: ['PATH [options]'],
  description: `Writes a node and its descendants as JSON, with their values, ACLs, types,
versions and sequence counters. Ephemeral nodes and /zookeeper are left out. The
nodes are read one by one, so a changing subtree gives no consistent view.`,
  operandsMax: 1,
  options: {
    output: { value: 'FILE', help: 'a new, private file (default: standard output)' },
    'without-acls': { help: 'leave out the ACLs' },
    'skip-unreadable': { help: 'leave out subtrees that cannot be read, and list them' },
    ...sessionOptions,
  },
  examples: ['/app --output app.json --server zk1:2181'],
  exitCodes: { 0: 'the export is complete', 1: 'it failed' },
  parse(values, [path], { given }): ExportArguments {
    if (path === undefined) throw new Error('Name one path to export')
    if (values.output === '') throw new Error('The value of --output is empty')
    return {
      ...sessionArgumentsOf(values, given),
      root: checkedPath('path', path),
      file: values.output === '-' ? undefined : values.output,
      readsAcls: !values['without-acls'],
      skipsUnreadable: values['skip-unreadable'],
    }
  },
})

export const run: Command = defineCommand(syntax, work)

async function work(
  options: ExportArguments,
  messages: Messages,
  output: TextOutput,
): Promise<void> {
  const file = options.file === undefined ? undefined : PrivateFile.beside(options.file)
  const write = (line: string): void =>
    file === undefined ? output.line(line) : file.write(`${line}\n`)
  try {
    await withSession(options, messages, async (zk) => {
      const count = await writeSubtree(zk, options, messages, write)
      if (options.file === undefined) return output.flush()
      file?.publish(options.file)
      messages.say(`Exported ${counted(count, 'node')} to ${options.file}.`)
    })
  } finally {
    file?.close()
  }
}

async function writeSubtree(
  zk: Client,
  options: ExportArguments,
  { warn }: Messages,
  write: (line: string) => void,
): Promise<number> {
  const { root, readsAcls, skipsUnreadable } = options
  const progress =
    options.file === undefined && process.stdout.isTTY ? undefined : startProgress('Exporting')
  const reader = new SubtreeReader(zk, {
    readsAcls,
    isExcluded: (path) => isSystemPath(options, path) && !isSystemPath(options, root),
    unreadable: (path, reason, cause) => {
      if (!skipsUnreadable)
        throw new DataToolError(
          'EXPORT_UNREADABLE',
          `Cannot export ${path}: ${reason}. To leave out such subtrees, pass --skip-unreadable.`,
          cause,
        )
      progress?.clear()
      warn(`Left out ${path} and its descendants: ${reason}.`)
    },
  })
  let count = 0
  // A line is written when it is known whether a comma follows it.
  let line = headLine(root)
  try {
    for await (const node of reader.nodes(root)) {
      write(count === 0 ? line : `${line},`)
      line = nodeToJson(node)
      if (++count > nodeCountMax)
        throw new DataToolError(
          'EXPORT_TOO_LARGE',
          `${root} has more than ${nodeCountMax} nodes. Export it in parts, or use "quorate backup".`,
        )
      progress?.update({ done: count, unit: 'nodes' })
    }
  } finally {
    progress?.end()
  }
  write(line)
  write(']}')
  if (reader.ephemeralCount > 0)
    warn(`Left out ${counted(reader.ephemeralCount, 'ephemeral node')}.`)
  if (!reader.knowsTypes)
    warn(
      'This server does not report node types, so any container and TTL nodes are exported as persistent nodes.',
    )
  return count
}
