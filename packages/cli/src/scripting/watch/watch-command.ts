/** `quorate watch`: prints the changes of a node or a subtree, from a change stream if the server offers one, and else from a watch. With `--exec`, it runs a command instead. */
import { ZooKeeperError } from '@quorate/client'
import type { Command } from '../../arguments/command.ts'
import { duration } from '../../arguments/duration.ts'
import { defineSyntax, type Given } from '../../arguments/syntax.ts'
import { whole } from '../../arguments/values.ts'
import { ownOperands, withCommandChecked } from '../process/command-words.ts'
import { checkProgram } from '../process/program-check.ts'
import { defineScript, inSession, scriptArgumentsOf, scriptOptions } from '../script-command.ts'
import { exitCodesWith, ScriptError } from '../script-error.ts'
import { printStream } from './print-stream.ts'
import { printWatch } from './print-watch.ts'
import type { WatchArguments, Watching } from './watching.ts'

export const run: Command = defineScript(
  defineSyntax({
    name: 'watch',
    usage: ['PATH [options]', 'PATH --exec [options] -- COMMAND [ARGUMENT...]'],
    description: `Prints the type, path and value of each change, separated by tabs, until it is
interrupted. The node need not exist. The types are "created", "changed", "deleted", "acl"
and, without --recursive, "children". No change is missed or repeated, even across
outages. With --json, each line has exact binary values, the Stat and a cursor, and a
"ready" line follows any output of --initial.

Against Apache ZooKeeper there are no cursors, and the type "gap" means that changes may
have been missed. The command then reads each value after the watch event, so the value
may be newer than the event. The value is left out if the node is already gone or
unreadable.

With --exec, it runs COMMAND at the start and after each settled change, with the whole
subtree as JSON on standard input. A node has "path", "value" (or "valueBase64") and
"children", an object of nodes by name. A missing PATH has "exists": false. Runs never
overlap, a failed run is repeated, and an outage causes no run.`,
    operandsMax: Infinity,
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
      count: {
        value: 'N',
        read: whole(),
        help: 'exit after this many changes, gaps or successful runs',
      },
      exec: { help: 'run COMMAND with the subtree, instead of printing the changes' },
      settle: {
        value: 'DURATION',
        read: duration({ minMs: 0 }),
        default: '200ms',
        help: 'with --exec, wait until nothing has changed for this long, but at most ten times as long',
      },
      'time-limit': {
        value: 'DURATION',
        read: duration(),
        help: 'with --exec, stop a run after this long, and repeat it (default: no limit)',
      },
      'skip-unreadable': {
        help: 'with --exec, leave out the nodes that you may not read, instead of failing',
      },
      ...scriptOptions,
    },
    examples: [
      '/app --recursive --json',
      '/app --recursive --json --from "$cursor"',
      '/app/ready --count 1',
      '/services/web --exec -- ./reload-balancer',
    ],
    exitCodes: exitCodesWith(122, 126, 127),
    normalize: withCommandChecked,
    parse(values, operands, { given, trailing }): WatchArguments {
      const command = values.exec ? trailing : []
      if (!values.exec && operands.length > 1)
        throw new Error(
          `Unexpected argument "${operands[1]}". To run a command, put --exec -- before it`,
        )
      checkMode(values.exec, command, given)
      return {
        ...scriptArgumentsOf(values, ownOperands(operands, command, 1), given),
        isRecursive: values.recursive,
        listsInitial: values.initial,
        printsProgress: values.progress,
        from: values.from,
        count: values.count ?? Infinity,
        command,
        settleMs: values.settle,
        timeLimitMs: values['time-limit'],
        skipsUnreadable: values['skip-unreadable'],
      }
    },
  }),
  (options, messages, output) => {
    const [program] = options.command
    if (program !== undefined) checkProgram(program)
    const work = program === undefined ? watch : exec
    return inSession(
      options,
      messages,
      (zk) => work({ zk, options, messages, output, countLeft: options.count, hasStarted: false }),
      { onExpired: 'renew' },
    )
  },
)

/** @throws Error if an argument belongs to the other mode */
function checkMode(isExec: boolean, command: readonly string[], given: Given): void {
  if (isExec && command.length === 0) throw new Error('--exec needs a command after --')
  const names = isExec
    ? ['from', 'initial', 'progress']
    : ['settle', 'time-limit', 'skip-unreadable']
  const misplaced = names.find((name) => given.has(name))
  if (misplaced !== undefined)
    throw new Error(`--${misplaced} ${isExec ? 'does not work with' : 'needs'} --exec`)
}

async function exec(watching: Watching): Promise<void> {
  const { runOnChange } = await import('./run-on-change.ts')
  await runOnChange(watching)
}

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
