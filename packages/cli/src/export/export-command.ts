/** `quorate export`: writes a subtree as JSON, or as a directory of files. */
import { noProgress } from '@quorate/data-tools/reporting'
import { counted } from '@quorate/protocol/platform/message-parts'
import { checkVacant, writeDirectory } from '@quorate/data-tools/subtree/directory-writer'
import { exportSubtree } from '@quorate/data-tools/subtree/export-subtree'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import {
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
  withSession,
} from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'
import { PrivateFile } from '../backup/private-file.ts'
import { startProgress } from '../terminal/progress.ts'
import { cleanUpOnSignal, deliverSignals } from '../terminal/signals.ts'
import { nodeCountOf, readForDirectory } from './directory-export.ts'

interface ExportArguments extends SessionArguments {
  readonly root: string
  readonly file: string | undefined
  readonly directory: string | undefined
  readonly readsAcls: boolean
  readonly skipsUnreadable: boolean
}

const syntax = defineSyntax({
  name: 'export',
  usage: ['PATH [options]'],
  description: `Writes a node and its descendants as JSON, with their values, ACLs, types,
versions and sequence counters. Ephemeral nodes and /zookeeper are left out. The
nodes are read one by one, so a changing subtree gives no consistent view.

With --directory, it writes a file for each node, for "quorate apply". Those
hold only the values, and recipes' own nodes are left out too.`,
  operandsMax: 1,
  options: {
    output: { value: 'FILE', help: 'a new, private file (default: standard output)' },
    directory: { value: 'DIR', help: 'write private files to a new or empty directory' },
    'without-acls': { help: 'leave out the ACLs' },
    'skip-unreadable': { help: 'leave out subtrees that cannot be read, and list them' },
    ...sessionOptions,
  },
  examples: ['/app --output app.json --server zk1:2181', '/app --directory config'],
  exitCodes: { 0: 'the export is complete', 1: 'it failed' },
  parse(values, [path], { given }): ExportArguments {
    if (path === undefined) throw new Error('Name one path to export')
    if (values.output === '') throw new Error('The value of --output is empty')
    if (values.directory === '') throw new Error('The value of --directory is empty')
    if (values.directory !== undefined && values.output !== undefined)
      throw new Error('Use only one of --output and --directory')
    return {
      ...sessionArgumentsOf(values, given),
      root: checkedPath('path', path),
      file: values.output === '-' ? undefined : values.output,
      directory: values.directory,
      readsAcls: !values['without-acls'],
      skipsUnreadable: values['skip-unreadable'],
    }
  },
})

export const run: Command = defineCommand(syntax, work)

function work(options: ExportArguments, messages: Messages, output: TextOutput): Promise<void> {
  return options.directory === undefined
    ? exportJson(options, messages, output)
    : exportDirectory(options.directory, options, messages)
}

async function exportDirectory(
  directory: string,
  options: ExportArguments,
  messages: Messages,
): Promise<void> {
  checkVacant(directory)
  const root = await withSession(options, messages, (zk) =>
    readForDirectory(zk, options, { ...messages, startProgress }),
  )
  // The listeners delay a stop signal until the directory is complete or has been cleaned up.
  const stopListening = cleanUpOnSignal(() => {})
  try {
    writeDirectory(directory, root)
    await deliverSignals()
  } finally {
    stopListening()
  }
  if (root.data === null && root.children.length === 0)
    messages.warn(`${root.path} has no value and no children to export, so there are no files.`)
  messages.say(`Exported ${counted(nodeCountOf(root), 'node')} to ${directory}.`)
}

async function exportJson(
  options: ExportArguments,
  messages: Messages,
  output: TextOutput,
): Promise<void> {
  const file = options.file === undefined ? undefined : PrivateFile.beside(options.file)
  const lines = file === undefined ? output : new StandardOutput((bytes) => file.write(bytes))
  try {
    await withSession(options, messages, async (zk) => {
      const showsProgress = options.file !== undefined || !process.stdout.isTTY
      const reporter = { ...messages, startProgress: showsProgress ? startProgress : noProgress }
      const count = await exportSubtree(zk, options, reporter, (line) => lines.line(line))
      lines.flush()
      if (options.file === undefined) return
      file?.publish(options.file)
      messages.say(`Exported ${counted(count, 'node')} to ${options.file}.`)
    })
  } finally {
    file?.close()
  }
}
