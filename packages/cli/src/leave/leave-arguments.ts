/** The command line of `quorate leave`. */
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { durationOr } from '../arguments/duration.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  isGiven,
  onlyFlags,
  securityOptions,
  serverOption,
} from '../connection/connection-flags.ts'
import { parseListedServers } from '../connection/listed-servers.ts'
import { assignment, type Flag, flagFor } from '../server/server-arguments.ts'

export interface LeaveArguments {
  /** A server's configuration, or else addresses and a secret. */
  readonly target:
    | { readonly configFile: string | undefined; readonly flags: readonly Flag[] }
    | {
        readonly servers: readonly HostPort[]
        readonly secretFile: string
        readonly connection: ConnectionFlags
      }
  readonly serverId: number | undefined
  readonly dryRun: boolean
  readonly timeoutMs: number
}

export const leaveSyntax: Syntax<LeaveArguments> = defineSyntax({
  name: 'leave',
  usage: [
    'ZOO.CFG [--set NAME=VALUE]... [options]',
    '--secret-file FILE [--server HOSTS] [options]',
  ],
  description: `Removes a member from its ensemble. The leader checks that the others keep their
quorum. The member then moves its clients away, is removed, and exits.

With ZOO.CFG, the command removes the server that the file describes, running or not. It
authenticates with that server's join secret or peer certificate.`,
  operandsMax: 1,
  options: {
    'secret-file': { value: 'FILE', help: 'file with the join secret (quorate.joinSecretFile)' },
    id: {
      value: 'N',
      read: whole({ min: 0, max: Number.MAX_SAFE_INTEGER }),
      help: 'remove member N, for example one that is down; "quorate status" shows the ID of each host',
    },
    'dry-run': { help: 'print the steps and change nothing' },
    'data-dir': { value: 'DIR', help: 'data directory, as for "quorate server"' },
    set: {
      value: 'NAME=VALUE',
      multiple: true,
      read: assignment,
      help: 'configuration key, as for "quorate server"',
    },
    server: serverOption('the client address of the member, or with --id those of any members'),
    timeout: {
      value: 'DURATION',
      read: durationOr(millisecondsOf),
      default: '60s',
      help: 'how long to wait for the removal; a bare number means seconds',
    },
    ...securityOptions(/^(?:digest|sasl|kerberos)/),
  },
  examples: ['zoo.cfg --dry-run', '--secret-file secret --server zk1,zk2 --id 3'],
  exitCodes: {
    0: 'the server was removed or is not a member, or --dry-run found the removal safe',
    1: 'the removal is unsafe, was refused or timed out',
    2: 'invalid arguments or configuration',
  },
  parse(values, [configFile], { given }): LeaveArguments {
    const { 'secret-file': secretFile, 'data-dir': dataDir, set, id: serverId } = values
    const common = { serverId, dryRun: values['dry-run'], timeoutMs: values.timeout }
    if (configFile === undefined && dataDir === undefined && set.length === 0) {
      if (secretFile === undefined)
        throw new Error("Give the server's configuration file, or --secret-file.")
      const { servers } = parseListedServers(values.server ?? 'localhost')
      if (servers.length > 1 && serverId === undefined)
        throw new Error(
          'Several servers are listed. Name one with --server, or choose one with --id',
        )
      const connection = onlyFlags(connectionFlagsOf(values, given), 'tls')
      return { ...common, target: { servers, secretFile, connection } }
    }
    if (given.has('server') || isGiven(given, 'tls'))
      throw new Error(
        '--server and the --tls options cannot be combined with a configuration, which has those settings.',
      )
    const flags = [
      ...set,
      ...flagFor('dataDir', dataDir, '--data-dir'),
      ...flagFor('quorate.joinSecretFile', secretFile, '--secret-file'),
    ]
    return { ...common, target: { configFile, flags } }
  },
})

function millisecondsOf(seconds: string, flag: string): number {
  if (/^\d+(\.\d+)?$/.test(seconds) && Number(seconds) > 0)
    return Math.ceil(Number(seconds) * 1_000)
  throw new Error(`Invalid ${flag} "${seconds}": expected a positive number of seconds.`)
}
