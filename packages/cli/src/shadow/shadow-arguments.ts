/** The command line of `quorate shadow`. */
import { resolve } from 'node:path'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { duration } from '../arguments/duration.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  securityOptions,
  serverOption,
} from '../connection/connection-flags.ts'
import { parseListedServers } from '../connection/listed-servers.ts'
import { assignment, type Flag } from '../server/server-arguments.ts'

export interface ShadowArguments {
  readonly addresses: readonly HostPort[]
  readonly directory: string
  readonly durationMs: number | undefined
  readonly configFile: string | undefined
  readonly joinSecretFile?: string | undefined
  readonly settings: readonly Flag[]
  readonly nodesPerSecond: number
  readonly lagMsMax: number
  readonly isJson: boolean
  readonly connection: ConnectionFlags
}

export const shadowSyntax: Syntax<ShadowArguments> = defineSyntax({
  name: 'shadow',
  usage: ['--server HOSTS --data-dir DIR [options]'],
  description: `Follows a live ZooKeeper ensemble without voting or serving, and reports where
Quorate's data differs.`,
  options: {
    server: serverOption(),
    'data-dir': { value: 'DIR', help: 'directory for a copy of all data, which each run replaces' },
    for: { value: 'DURATION', read: duration(), help: 'how long to run (default: until Ctrl-C)' },
    config: { value: 'ZOO.CFG', help: "a member's settings; needed for quorum TLS and SASL" },
    'join-secret-file': { value: 'FILE', help: "the ensemble's join secret, if it has one" },
    set: {
      value: 'NAME=VALUE',
      multiple: true,
      read: assignment,
      help: 'override a setting, such as quorate.storage',
    },
    'sample-rate': {
      value: 'N',
      read: whole({ min: 0, max: 1_000 }),
      default: '10',
      help: 'the most nodes to read per second',
    },
    'max-lag': {
      value: 'DURATION',
      read: duration({ minMs: 1_000 }),
      default: '10s',
      help: 'stop when this far behind the leader; the limit for synchronising with the leader is six times this value',
    },
    json: { help: 'print the report as JSON' },
    ...securityOptions(),
  },
  examples: ['--server zk1,zk2,zk3 --data-dir shadow --for 24h'],
  exitCodes: {
    0: 'something was compared, and nothing differed',
    1: 'differences were found',
    3: 'nothing was compared, or the shadow failed',
  },
  parse(values, _operands, { given }): ShadowArguments {
    const { servers, chroot } = parseListedServers(values.server ?? 'localhost:2181')
    if (chroot !== '')
      throw new Error(`A shadow copies the whole tree. Remove ${chroot} from --server.`)
    if (!values['data-dir'])
      throw new Error('--data-dir is required. Name an empty directory for the copy of the data.')
    return {
      addresses: servers,
      directory: resolve(values['data-dir']),
      durationMs: values.for,
      configFile: values.config,
      joinSecretFile: values['join-secret-file'],
      settings: values.set,
      nodesPerSecond: values['sample-rate'],
      lagMsMax: values['max-lag'],
      isJson: values.json,
      connection: connectionFlagsOf(values, given),
    }
  },
})
