/** The command line of `quorate server`. Errors never repeat an argument's value, which may be a password. */
import { existsSync } from 'node:fs'
import type { ConfigSources } from '@quorate/config/server-config'
import { refuseGuess } from '../arguments/guesses.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'

export type Flag = NonNullable<ConfigSources['flags']>[number]

export interface ServerArguments {
  readonly configFile: string | undefined
  readonly flags: readonly Flag[]
  readonly isCheck: boolean
  readonly checkedUnit?: string
  readonly stopsWithStdin: boolean
}

const group = 'Options for an ensemble without myid and server lines'

export const serverSyntax: Syntax<ServerArguments> = defineSyntax({
  name: 'server',
  usage: ['[ZOO.CFG] [options]'],
  description: `Runs a server in the foreground. Without a configuration file, it listens on
127.0.0.1:2181, stores its data in ./data, and serves its console at
http://127.0.0.1:8080.

Options override ZOO.CFG, which overrides Java system properties (-Dname=value).
Properties are read from JVMFLAGS and similar variables, and from java.env and
zookeeper-env.sh beside ZOO.CFG.

The log goes to standard output: text on a terminal or in systemd's journal, otherwise one
JSON object per line. The log event SERVER_SERVING reports the client address and port.`,
  operandsMax: 1,
  options: {
    check: {
      help: 'print the effective settings, their origins and all warnings, then exit without changing anything',
    },
    'check-unit': {
      value: 'UNIT',
      help: "run --check with this systemd unit's command, user, variables and sandbox; needs root",
    },
    'data-dir': { value: 'DIR', help: 'data directory (dataDir)' },
    'client-port': { value: 'PORT', help: 'client port (clientPort); 0 selects a free port' },
    'client-address': { value: 'ADDRESS', help: 'address of the client port (clientPortAddress)' },
    set: {
      value: 'NAME=VALUE',
      multiple: true,
      read: assignment,
      help: 'set any configuration key; can be repeated',
    },
    'stop-with-stdin': {
      help: 'stop when standard input closes, for example because the parent process has exited',
    },
    'log-level': { value: 'LEVEL', help: 'trace, debug, info, warn, error, fatal or silent' },
    join: {
      value: 'HOST:PORT,...',
      multiple: true,
      group,
      help: 'join the ensemble of these servers (quorate.join)',
    },
    bootstrap: {
      group,
      help: 'create a new ensemble if the data directory is empty; with --join, only if none of the listed servers has data (quorate.bootstrap)',
    },
    'join-secret-file': {
      value: 'FILE',
      group,
      help: 'secret shared by all members (quorate.joinSecretFile)',
    },
    advertise: {
      value: 'HOST[:P:P]',
      group,
      help: "this server's host, quorum port and election port; default: the host name, 2888 and 3888 (quorate.advertise)",
    },
    zone: { value: 'NAME', group, help: "this server's failure domain (quorate.zone)" },
  },
  examples: [
    'zoo.cfg',
    'zoo.cfg --check',
    '--check-unit quorate',
    '--join zk1:2181 --join-secret-file secret',
  ],
  exitCodes: {
    0: 'stopped normally, left its ensemble, or --check found no error',
    1: 'the server failed',
    2: 'invalid arguments or configuration',
    3: 'the data directory cannot be used',
    4: 'a configured HTTP port cannot be opened',
  },
  normalize(args) {
    refuseGuess('server', args)
    if (!args.some((arg) => arg.startsWith('-D'))) return args
    throw new Error(
      '-D is not an option of this command. Use --set NAME=VALUE, or put the property in JVMFLAGS.',
    )
  },
  parse(values, [configFile], { given }): ServerArguments {
    const flags = [
      ...values.set,
      ...flagFor('dataDir', values['data-dir'], '--data-dir'),
      ...flagFor('clientPort', values['client-port'], '--client-port'),
      ...flagFor('clientPortAddress', values['client-address'], '--client-address'),
      ...flagFor('quorate.join', given.has('join') ? values.join.join(',') : undefined, '--join'),
      ...flagFor('quorate.bootstrap', values.bootstrap ? 'true' : undefined, '--bootstrap'),
      ...flagFor('quorate.joinSecretFile', values['join-secret-file'], '--join-secret-file'),
      ...flagFor('quorate.advertise', values.advertise, '--advertise'),
      ...flagFor('quorate.zone', values.zone, '--zone'),
      ...flagFor('quorate.logLevel', values['log-level'], '--log-level'),
    ]
    if (configFile !== undefined) checkIsNoValue(configFile, values.set)
    const checkedUnit = values['check-unit']
    if (checkedUnit !== undefined && (configFile !== undefined || flags.length > 0))
      throw new Error('--check-unit takes the file and the settings from the unit. Omit them.')
    return {
      configFile,
      flags,
      isCheck: values.check,
      ...(checkedUnit !== undefined && { checkedUnit }),
      stopsWithStdin: values['stop-with-stdin'],
    }
  },
})

/** A setting without `--set`, or the rest of an unquoted value, must not be reported as the name of a missing file. */
function checkIsNoValue(path: string, settings: readonly Flag[]): void {
  const hasSecret = settings.some(({ name }) => /(?:passw(?:or)?d|digest)$/i.test(name))
  if (existsSync(path) || !(path.includes('=') || hasSecret)) return
  throw new Error(
    'The configuration file does not exist, and its name may be part of a value. Write settings as --set NAME=VALUE, and quote values that contain spaces.',
  )
}

export function assignment(text: string): Flag {
  const equals = text.indexOf('=')
  const name = text.slice(0, Math.max(0, equals))
  if (/^[^\s:]+$/.test(name)) return { name, value: text.slice(equals + 1), origin: '--set' }
  throw new Error('--set expects NAME=VALUE, for example --set tickTime=2000.')
}

export function flagFor(name: string, value: string | undefined, origin: string): readonly Flag[] {
  return value === undefined ? [] : [{ name, value, origin }]
}
