/** `quorate export`: writes a subtree as JSON. */
import { noProgress } from '@quorate/data-tools/reporting'
import { counted } from '@quorate/protocol/platform/message-parts'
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
