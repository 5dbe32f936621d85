/** `quorate register`: service registration for programs without a ZooKeeper client. */
import { Perms } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { printableJson } from '@quorate/log/tools/printable-text'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { parseJson } from '@quorate/protocol/platform/json'
import { permsOf } from '@quorate/recipes/foundation/derived-acl'
import type { Command } from '../../arguments/command.ts'
import { duration } from '../../arguments/duration.ts'
import { defineSyntax, type Given, type Values } from '../../arguments/syntax.ts'
import { whole } from '../../arguments/values.ts'
import { aclOf, aclOption } from '../../connection/acl-option.ts'
import { loadConnectionSecurity } from '../../connection/connection-security.ts'
import type { Messages } from '../../terminal/messages.ts'
import { printLines, type TextOutput } from '../../terminal/text-output.ts'
import { ownOperands, withCommandChecked } from '../process/command-words.ts'
import { controlSignals, onSignals } from '../process/job-signals.ts'
import { checkProgram } from '../process/program-check.ts'
import {
  defineScript,
  inSession,
  type ScriptArguments,
  scriptArgumentsOf,
  scriptOptions,
} from '../script-command.ts'
import { exitCodesWith } from '../script-error.ts'
import { checkUrl } from './health-check.ts'
import { Listing, type ListingOptions } from './listing.ts'
import { type JobOptions, RegisteredJob } from './registered-job.ts'
import { changeRotation, type InstanceRow, listLines, rowOf } from './rotation.ts'

type Work = (messages: Messages, output: TextOutput) => Promise<number | void>

/** `quorate watch --exec` settles for 200 ms, and a balancer then needs some time to reload. */
const drainMsDefault = 2_000

const instanceOptions = {
  port: { value: 'N', read: whole({ max: 65_535 }), help: 'the port of the instance' },
  address: {
    value: 'HOST',
    read: hostName,
    help: "the address of the instance (default: this machine's address on the route to the servers; never a loopback address if it has another)",
  },
  id: { value: 'ID', read: instanceId, help: 'the name of the instance (default: ADDRESS:PORT)' },
  payload: { value: 'JSON', read: json, help: 'data for consumers, such as \'{"zone":"a"}\'' },
  check: {
    value: 'URL',
    read: checkUrl,
    help: 'list the instance only while this http or https URL answers with a 2xx status, or this tcp URL accepts connections',
  },
  'check-interval': {
    value: 'DURATION',
    read: duration(),
    default: '2s',
    help: 'the pause between checks; at most 250ms until the first one passes',
  },
  'check-timeout': {
    value: 'DURATION',
    read: duration(),
    default: '2s',
    help: 'a check fails without an answer in this time',
  },
  'check-failures': {
    value: 'COUNT',
    read: whole(),
    default: '3',
    help: 'unlist the instance after this many failures in a row; two passes in a row list it again',
  },
  'check-insecure': { help: 'accept any certificate from an https check' },
  drain: {
    value: 'DURATION',
    read: duration({ minMs: 0 }),
    help: 'the time between leaving the list and stopping COMMAND; a second signal ends it (default: 2s, or 0 without COMMAND)',
  },
  'session-timeout': {
    value: 'DURATION',
    read: duration(),
    default: '30s',
    help: 'how long an instance stays listed after its machine has crashed or become unreachable',
  },
  acl: aclOption(),
}

const options = {
  ...instanceOptions,
  list: { help: 'print the instances and their states' },
  disable: {
    value: 'ID',
    read: instanceId,
    help: 'take an instance out of rotation, also across its restarts',
  },
  enable: { value: 'ID', read: instanceId, help: 'put a disabled instance back' },
  force: { help: 'with --disable, accept an ID that is not listed at the moment' },
  ...scriptOptions,
}

export const run: Command = defineScript(
  defineSyntax({
    name: 'register',
    usage: [
      'PATH --port N [options] [-- COMMAND [ARGUMENT...]]',
      'PATH --list | --disable ID | --enable ID [options]',
    ],
    description: `Lists an instance of the service at PATH while COMMAND runs, or until it is interrupted.
The node PATH/ID holds the JSON that serviceDiscovery and Curator read. At SIGTERM, the
instance leaves the list, and COMMAND receives the signal after --drain. COMMAND starts
and keeps running while the servers are down, and is listed when they return.`,
    operandsMax: Infinity,
    options,
    examples: [
      '/services/web --port 8080 --check http://127.0.0.1:8080/health -- ./server',
      '/services/db --port 5432 --check tcp://127.0.0.1:5432',
      '/services/web --list',
      '/services/web --disable 10.0.0.5:8080',
    ],
    exitCodes: {
      ...exitCodesWith(124, 126, 127),
      0: 'success; once COMMAND has run, its exit code is returned',
      101: 'the service or the instance does not exist',
      120: 'no server answered --list, --disable or --enable, or every server refuses the TLS settings',
      124: 'the instance has not followed --disable or --enable within --timeout',
    },
    normalize: withCommandChecked,
    parse(values, operands, { given, trailing }) {
      const script = scriptArgumentsOf(values, ownOperands(operands, trailing, 1), given)
      if (script.path === '/') throw new Error('Name the path of a service, such as /services/web')
      if (values.force && values.disable === undefined) throw new Error('--force needs --disable')
      const actions = ['list', 'disable', 'enable'].filter((name) => given.has(name))
      if (actions.length > 1) throw new Error('Use only one of --list, --disable and --enable')
      if (actions.length === 0)
        return { ...script, work: registration(script, values, given, trailing) }
      const surplus = Object.keys(instanceOptions).find((name) => given.has(name))
      if (surplus !== undefined || trailing.length > 0)
        throw new Error(`--${actions[0]} takes no ${surplus ? `--${surplus}` : 'command'}`)
      return { ...script, work: operation(script, values) }
    },
  }),
  ({ work }, messages, output) => work(messages, output),
)

function hostName(text: string, flag: string): string {
  if (/^[\w.-]+$|^[\da-f]*:[\da-f]*:[\da-f:.]*$/i.test(text)) return text
  throw new Error(
    `Invalid ${flag} "${text}": expected a host name or an IP address, without a port.`,
  )
}

function instanceId(text: string, flag: string): string {
  if (text === '' || text.includes('/'))
    throw new Error(`Invalid ${flag} "${text}": expected a name without a slash.`)
  checkedPath(flag, `/${text}`)
  return text
}

function json(text: string, flag: string): unknown {
  if (parseJson(text) === undefined)
    throw new Error(`Invalid ${flag}: expected JSON, such as '{"zone":"a"}'.`)
  return JSON.parse(text, (_, value: unknown) => {
    if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
    throw new Error(`Invalid ${flag}: a number is too large to be kept exactly. Put it in quotes.`)
  })
}

/** @throws Error that says which argument is wrong */
function registration(
  script: ScriptArguments,
  values: Values<typeof options>,
  given: Given,
  command: readonly string[],
): Work {
  const { port, id, address, payload = null, check: url } = values
  if (port === undefined) throw new Error('Name the port of the instance with --port')
  const checkOption = [...given].find((name) => name.startsWith('check-'))
  if (url === undefined && checkOption) throw new Error(`--${checkOption} needs --check`)
  const acl = aclOf(values)
  const needed = Perms.all & ~Perms.admin
  if (acl !== undefined && (permsOf(acl) & needed) !== needed)
    throw new Error('PATH gets the same ACL, so --acl must grant c, d, r and w, as in auth::cdrwa')
  const sessionTimeoutMs = values['session-timeout']
  const check = url && {
    url,
    intervalMs: values['check-interval'],
    timeoutMs: values['check-timeout'],
    failuresMax: values['check-failures'],
    isInsecure: values['check-insecure'],
  }
  const drainMs = values.drain ?? (command.length === 0 ? 0 : drainMsDefault)
  const all = { ...script, port, id, address, payload, sessionTimeoutMs, command, check, drainMs }
  return (messages, output) => register(all, messages, output)
}

async function register(
  all: ListingOptions & JobOptions,
  messages: Messages,
  output: TextOutput,
): Promise<number> {
  using _ = onSignals(controlSignals(), () => {})
  if (all.command.length > 0) checkProgram(all.command[0]!)
  const loaded = await loadConnectionSecurity(all.flags, process.env, messages.warn)
  using listing = new Listing({ ...all, loaded }, messages, (state, instance) => {
    const row = rowOf(instance.id, state, instance)
    // Standard output belongs to the command.
    if (all.isJson) printLines(output, [lineOf(all, row)])
    else messages.warn(lineOf(all, row))
  })
  return await new RegisteredJob(all, messages).run(listing)
}

function operation(script: ScriptArguments, values: Values<typeof options>): Work {
  const id = values.disable ?? values.enable
  const change = { isEnabled: values.enable !== undefined, isForced: values.force }
  return (messages, output) =>
    inSession(script, messages, async (zk) => {
      if (id === undefined) printLines(output, await listLines(zk, script))
      else messages.say(lineOf(script, await changeRotation(zk, script, { id, ...change })))
    })
}

function lineOf({ path, isJson }: ScriptArguments, row: InstanceRow): string {
  return isJson ? printableJson({ path, ...row }) : `${childPath(path, row.id)} is ${row.state}.`
}
