/** The command line of `quorate shell`: options first, then perhaps a command for the shell. */
import { parseConnectString } from '@quorate/client/connection/connect-string'
import { durationOr } from '../arguments/duration.ts'
import { defineSyntax, type OptionSpecs, type Syntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  securityOptions,
  serverOption,
} from '../connection/connection-flags.ts'
import { commandsByName } from './command-table.ts'

export interface LaunchOptions {
  /** A connect string. */
  readonly servers: string
  readonly timeoutMs: number
  readonly acceptsReadOnly: boolean
  readonly waitsForConnection: boolean
  readonly connection: ConnectionFlags
  /** The words of a command to run instead of reading commands. */
  readonly command: readonly string[]
}

export const shellSyntax: Syntax<LaunchOptions> = defineSyntax({
  name: 'shell',
  usage: ['[options] [COMMAND ARGS...]'],
  description: `Runs the commands of Apache ZooKeeper's zkCli. If a command is given, the shell
runs it and exits. Otherwise it reads commands from the terminal or from standard
input. "help" lists the commands. As in zkCli, an option may have a single dash:
-server HOSTS, -timeout MS, -waitforconnection.

A script is UTF-8 or UTF-16 text with one command per line. Lines that start with
# are ignored. The script continues after a command fails. QUORATE_HISTORY names
the history file (default ~/.quorate_history), which never stores credentials.`,
  operandsMax: Infinity,
  operandChoices: [...commandsByName.keys()],
  stopsAtOperand: true,
  options: {
    'read-only': { short: 'r', help: 'accept a read-only server, which has lost its quorum' },
    waitforconnection: {
      help: 'connect before the first command, and fail if that takes longer than --timeout',
    },
    server: serverOption(),
    timeout: {
      value: 'DURATION',
      read: durationOr(whole()),
      default: '30s',
      help: 'the session timeout to request; a bare number means milliseconds',
    },
    ...securityOptions(),
  },
  examples: ['--server zk1:2181', 'get /app/config', '--digest-user admin < script.txt'],
  exitCodes: { 0: 'all commands succeeded', 1: 'a command failed' },
  normalize: (args) => withTwoDashes(args, shellSyntax.options),
  parse(values, command, { given }): LaunchOptions {
    const { server: servers = 'localhost:2181' } = values
    parseConnectString(servers)
    return {
      servers,
      timeoutMs: values.timeout,
      acceptsReadOnly: values['read-only'],
      waitsForConnection: values.waitforconnection,
      connection: connectionFlagsOf(values, given),
      command,
    }
  },
})

/** Rewrites zkCli's spellings up to the shell's command, whose own options stay as they are. */
function withTwoDashes(args: readonly string[], options: OptionSpecs): readonly string[] {
  const words = [...args]
  for (let at = 0; words[at]?.startsWith('-'); at++) {
    const word = words[at]!.replace(/^--r$/, '-r')
    const [, name = '', inline] = /^--?([^=]*)(=)?/.exec(word)!
    const isKnown = Object.hasOwn(options, name)
    words[at] = isKnown ? word.replace(/^--?/, '--') : word
    if (isKnown && options[name]!.value !== undefined && inline === undefined) at++
  }
  return words
}
