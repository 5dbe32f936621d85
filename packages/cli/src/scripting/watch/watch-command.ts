/** `quorate watch`: prints the changes of a node or a subtree, from a change stream if the server offers one, and else from a watch. */
import { ZooKeeperError } from '@quorate/client'
import type { Command } from '../../arguments/command.ts'
import { defineSyntax } from '../../arguments/syntax.ts'
import { whole } from '../../arguments/values.ts'
import { defineScript, inSession, scriptArgumentsOf, scriptOptions } from '../script-command.ts'
import { exitCodesWith, ScriptError } from '../script-error.ts'
import { printStream } from './print-stream.ts'
import { printWatch } from './print-watch.ts'
import type { WatchArguments, Watching } from './watching.ts'

export const run: Command = defineScript(
  defineSyntax({
    name: 'watch',
    usage: ['PATH [options]'],
    description: `Prints the type, path and value of each change, separated by tabs, until it is
interrupted. The node need not exist. The types are "created", "changed", "deleted", "acl"
and, without --recursive, "children". No change is missed or repeated, even across
outages. With --json, each line has exact binary values, the Stat and a cursor, and a
"ready" line follows any output of --initial.

Against Apache ZooKeeper there are no cursors, and the type "gap" means that changes may
have been missed. The command then reads each value after the watch event, so the value
may be newer than the event. The value is left out if the node is already gone or
unreadable.`,
    operandsMax: 1,
    options: {
      recursive: { short: 'r', help: 'also watch all descendants' },
      initial: {
        help: 'print the current nodes as "initial" lines: first (unless --from is given) and after each gap',
      },
      from: {
        value: 'CURSOR',
        help: 'resume after this cursor (a position that --json or --progress printed)',
      },
      progress: { help: 'print the latest cursor as a "progress" line every few idle seconds' },
      count: { value: 'N', read: whole(), help: 'exit after this many changes or gaps' },
      ...scriptOptions,
    },
    examples: [
      '/app --recursive --json',
      '/app --recursive --json --from "$cursor"',
      '/app/ready --count 1',
    ],
    exitCodes: exitCodesWith(122),
    parse: (values, operands, { given }): WatchArguments => ({
      ...scriptArgumentsOf(values, operands, given),
      isRecursive: values.recursive,
      listsInitial: values.initial,
      printsProgress: values.progress,
      from: values.from,
      count: values.count ?? Infinity,
    }),
  }),
  (options, messages, output) =>
    inSession(
      options,
      messages,
      (zk) => watch({ zk, options, messages, output, countLeft: options.count, hasStarted: false }),
      { onExpired: 'renew' },
    ),
)

async function watch(watching: Watching): Promise<void> {
  try {
    await printStream(watching)
  } catch (cause) {
    if (!(cause instanceof ZooKeeperError) || cause.code !== 'Unimplemented') throw cause
    if (watching.options.from === undefined) return printWatch(watching)
    const message = `--from needs a server that keeps a history of changes. This one is Apache ZooKeeper, or has history turned off.`
    throw new ScriptError(cause.code, message, { cause })
  }
}
