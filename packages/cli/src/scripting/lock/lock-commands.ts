/** `quorate lock` and `elect`. Both hold a `Mutex`, as `runAsLeader` and Curator's LeaderSelector do. */
import { hostname } from 'node:os'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { type Contender, Mutex } from '@quorate/recipes'
import { everyMsMax } from '@quorate/recipes/firing/firing-claims'
import type { Command } from '../../arguments/command.ts'
import { duration } from '../../arguments/duration.ts'
import { defineSyntax, type Given, type Values } from '../../arguments/syntax.ts'
import { aclOf, aclOption } from '../../connection/acl-option.ts'
import type { Client } from '../../connection/tool-session.ts'
import type { Messages } from '../../terminal/messages.ts'
import { printLines, type TextOutput } from '../../terminal/text-output.ts'
import { answered, follow } from '../follow.ts'
import {
  defineScript,
  inSession,
  type ScriptArguments,
  scriptArgumentsOf,
  scriptOptions,
} from '../script-command.ts'
import { exitCodesWith, ScriptError } from '../script-error.ts'
import { Holder, type HolderOptions } from './holder.ts'
import { ownOperands, withCommandChecked } from '../process/command-words.ts'
import { controlSignals, onSignals } from '../process/job-signals.ts'
import { checkFiringsAcl, checkLockAcl, isMoreOpen } from './lock-path.ts'
import { firingKey, retryCount, type Schedule } from './once.ts'
import { checkProgram } from '../process/program-check.ts'

interface HoldArguments extends ScriptArguments, HolderOptions {
  readonly sessionTimeoutMs: number
  readonly isSessionTimeoutGiven: boolean
}

const holdOptions = {
  wait: {
    value: 'DURATION',
    read: duration({ minMs: 0 }),
    help: 'give up after this long, such as 30s, or at once with 0 (default: no limit)',
  },
  'time-limit': {
    value: 'DURATION',
    read: duration(),
    help: 'stop COMMAND and its children after this long (default: no limit)',
  },
  'session-timeout': {
    value: 'DURATION',
    read: duration(),
    default: '30s',
    help: 'how long a holder that has crashed or is unreachable blocks the others',
  },
  layout: {
    value: 'NAME',
    choices: ['curator', 'kazoo'] as const,
    default: 'curator',
    help: 'the library whose clients can share the lock: curator or kazoo',
  },
  acl: aclOption(),
  ...scriptOptions,
}

function holdArgumentsOf(
  values: Values<typeof holdOptions>,
  operands: readonly string[],
  given: Given,
  command: readonly string[],
): Omit<HoldArguments, 'subject' | 'id'> {
  if (values['time-limit'] !== undefined && command.length === 0)
    throw new Error('--time-limit needs a command after --')
  checkLockAcl(aclOf(values))
  return {
    ...scriptArgumentsOf(values, operands, given),
    command,
    layout: values.layout,
    waitMs: values.wait,
    timeLimitMs: values['time-limit'],
    sessionTimeoutMs: values['session-timeout'],
    isSessionTimeoutGiven: given.has('session-timeout'),
  }
}

const holdExitCodes = {
  ...exitCodesWith(124, 125, 126, 127),
  0: 'success; once COMMAND has run, its exit code is returned',
}

const defaultId = `${hostname()}:${process.pid}`

export const lock: Command = defineScript(
  defineSyntax({
    name: 'lock',
    usage: ['PATH [options] -- COMMAND [ARGUMENT...]', 'PATH [options]'],
    description: `Waits for a lock, runs COMMAND and releases the lock. COMMAND finds the fencing
token in QUORATE_FENCING_TOKEN. If the lock is lost, or cannot be renewed in
time, COMMAND and its children receive SIGTERM and then SIGKILL. Without COMMAND,
this prints the token and holds the lock until it is interrupted.`,
    operandsMax: Infinity,
    options: {
      id: { value: 'NAME', help: 'the name that others see for this holder (default: HOST:PID)' },
      every: {
        value: 'DURATION',
        read: duration({ maxMs: everyMsMax }),
        help: "the period of a schedule that several machines share, such as 1d: run COMMAND only if it is due by the servers' clock, and otherwise exit with 0",
      },
      once: {
        value: 'KEY',
        read: firingKey,
        help: 'run COMMAND only if nobody has claimed KEY at PATH before, and otherwise exit with 0; keys must increase with time, as dates do',
      },
      retries: {
        value: 'COUNT',
        read: retryCount,
        help: 'with --every or --once, start a failed COMMAND again up to COUNT times; after that, later calls for the firing exit with 1',
      },
      ...holdOptions,
    },
    examples: [
      '/locks/migrate -- ./migrate.sh',
      '/locks/report --wait 0 -- make report',
      '/jobs/report --every 1d -- make report',
    ],
    exitCodes: holdExitCodes,
    normalize: withCommandChecked,
    parse(values, operands, { given, trailing }): HoldArguments {
      const own = ownOperands(operands, trailing, 1)
      const schedule = scheduleOf(values)
      if (schedule !== undefined) {
        if (trailing.length === 0) throw new Error('--every and --once need a command after --')
        checkFiringsAcl(aclOf(values))
      }
      return {
        ...holdArgumentsOf(values, own, given, trailing),
        subject: 'lock',
        id: values.id ?? defaultId,
        schedule,
      }
    },
  }),
  hold,
)

export const elect: Command = defineScript(
  defineSyntax({
    name: 'elect',
    usage: [
      'PATH [NAME] [options] [-- COMMAND [ARGUMENT...]]',
      'PATH --leader | --observe [options]',
    ],
    description: `Enters the leader election at PATH as NAME (default: HOST:PID). Once elected, it runs
COMMAND as "quorate lock" does, and resigns when COMMAND exits. Without COMMAND, it prints
NAME and leads until it is interrupted.`,
    operandsMax: Infinity,
    options: {
      leader: { help: "print the leader's name and exit" },
      observe: { help: "print each leader's name, and an empty line while there is none" },
      ...holdOptions,
    },
    examples: ['/leaders/scheduler host-7 -- ./scheduler', '/leaders/scheduler --observe'],
    exitCodes: { ...holdExitCodes, 101: '--leader found no leader' },
    normalize: withCommandChecked,
    parse(values, operands, { given, trailing }) {
      const own = ownOperands(operands, trailing, 2)
      const { leader, observe, wait } = values
      if (leader && observe) throw new Error('Use only one of --leader and --observe')
      if ((leader || observe) && (operands.length > 1 || wait !== undefined))
        throw new Error('--leader and --observe take no name, command or --wait')
      return {
        ...holdArgumentsOf(values, own, given, trailing),
        work: leader ? printLeader : observe ? observeLeader : hold,
        subject: 'leadership' as const,
        id: own[1] ?? defaultId,
      }
    },
  }),
  (options, messages, output) => options.work(options, messages, output),
)

/** @throws Error if the options do not fit together */
function scheduleOf(values: {
  readonly every: number | undefined
  readonly once: string | undefined
  readonly retries: number | undefined
}): Schedule | undefined {
  const { every: everyMs, once: key, retries } = values
  if (everyMs !== undefined && key !== undefined)
    throw new Error('Use only one of --every and --once')
  if (everyMs !== undefined) return { wanted: { everyMs }, retries }
  if (key !== undefined) return { wanted: { key }, retries }
  if (retries !== undefined) throw new Error('--retries needs --every or --once')
  return undefined
}

async function hold(
  options: HoldArguments,
  messages: Messages,
  output: TextOutput,
): Promise<number> {
  const { path, id, subject, command, isJson, defaultAcl } = options
  if (options.schedule !== undefined) checkProgram(command[0]!)
  // A reload must not end a standby that is still connecting.
  using _ = onSignals(controlSignals(), () => {})
  const work = async (zk: Client): Promise<number> => {
    if (options.isSessionTimeoutGiven) warnOfShortSessions(zk, options.sessionTimeoutMs, messages)
    if (defaultAcl !== undefined && (await isMoreOpen(zk, path, defaultAcl)))
      messages.warn(
        `${path} already exists and keeps its ACL, so anyone can take or break the ${subject}. Change that with setAcl in "quorate shell".`,
      )
    return new Holder(zk, options, messages).run(({ token, path: node }) => {
      if (isJson) printLines(output, [printableJson({ path, id, node, token })])
      else if (command.length === 0) messages.say(subject === 'lock' ? String(token) : id)
    })
  }
  // A waiter whose session expires joins the queue again.
  const client = { timeout: options.sessionTimeoutMs, onExpired: 'renew' } as const
  return await inSession(options, messages, work, client)
}

function warnOfShortSessions(zk: Client, requestedMs: number, { warn }: Messages): void {
  let shortestMs = requestedMs
  const check = (): void => {
    if (zk.timeout >= shortestMs) return
    shortestMs = zk.timeout
    warn(
      `The server shortened --session-timeout from ${requestedMs} ms to ${shortestMs} ms. To survive longer outages, raise its maxSessionTimeout.`,
    )
  }
  check()
  zk.on('state', check)
}

function printLeader(options: HoldArguments, messages: Messages, output: TextOutput) {
  return inSession(options, messages, async (zk) => {
    await zk.sync(options.path)
    const leader = await leaderOf(zk, options.path)
    if (leader === undefined) throw new ScriptError('NoNode', `${options.path} has no leader.`)
    output.line(leaderLine(options, leader))
  })
}

function observeLeader(options: HoldArguments, messages: Messages, output: TextOutput) {
  const work = async (zk: Client): Promise<void> => {
    let printed: string | undefined
    for await (const _ of follow(zk, options, messages)) {
      const leader = await answered(() => leaderOf(zk, options.path))
      const node = leader?.path ?? ''
      if (node === printed) continue
      printed = node
      output.line(leaderLine(options, leader))
      output.flush()
    }
  }
  return inSession(options, messages, work, { onExpired: 'renew' })
}

async function leaderOf(zk: Client, path: string): Promise<Contender | undefined> {
  return (await new Mutex(zk, path).contenders())[0]
}

function leaderLine({ path, isJson }: ScriptArguments, leader: Contender | undefined): string {
  if (!isJson) return printableText(leader?.id ?? '')
  return printableJson({ path, id: leader?.id ?? null, node: leader?.path ?? null })
}
