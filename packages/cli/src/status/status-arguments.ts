/** The arguments of `quorate status`. */
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { durationOr } from '../arguments/duration.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  securityOptions,
  serverOption,
} from '../connection/connection-flags.ts'
import { parseListedServers } from '../connection/listed-servers.ts'

export interface StatusArguments {
  readonly addresses: readonly HostPort[]
  readonly isJson: boolean
  readonly timeoutMs: number
  readonly lagMax: number
  readonly discovers: boolean
  readonly connection: ConnectionFlags
}

export const addressesMax = 255

export const statusSyntax: Syntax<StatusArguments> = defineSyntax({
  name: 'status',
  usage: ['[HOSTS] [options]'],
  description: `Shows the role, engine, zxid, lag and health of each member of a Quorate or
Apache ZooKeeper ensemble, and autopilot's state and last decisions. HOSTS means
the same as --server. One address is enough if the ensemble's configuration
names the client ports of the other members.`,
  operandsMax: Infinity,
  options: {
    json: { help: 'print one JSON object' },
    'max-lag': {
      value: 'N',
      read: whole({ min: 0, max: 4_294_967_295 }),
      default: '1000',
      help: 'the lag in transactions that is still healthy',
    },
    'no-discover': { help: 'check only HOSTS, and open no session' },
    server: serverOption(),
    timeout: {
      value: 'DURATION',
      read: durationOr(whole({ max: 600_000 }), { maxMs: 600_000 }),
      default: '3s',
      help: 'how long to wait for each answer; a bare number means milliseconds',
    },
    ...securityOptions(),
  },
  examples: [
    '--server zk1,zk2,zk3',
    '--json --server zk1:2281 --tls-ca ca.pem --tls-cert client.pem',
  ],
  exitCodes: {
    0: 'healthy',
    1: 'degraded, or the login was rejected',
    3: 'no quorum',
    4: 'no server answered',
  },
  parse(values, operands, { given }): StatusArguments {
    const { server = '127.0.0.1:2181' } = values
    const hosts = operands.length === 0 || given.has('server') ? [...operands, server] : operands
    const addresses = hosts.flatMap((text) => parseListedServers(text).servers)
    if (addresses.length > addressesMax)
      throw new Error(`HOSTS has ${addresses.length} addresses, but the limit is ${addressesMax}.`)
    return {
      addresses,
      isJson: values.json,
      timeoutMs: values.timeout,
      lagMax: values['max-lag'],
      discovers: !values['no-discover'],
      connection: connectionFlagsOf(values, given),
    }
  },
})
