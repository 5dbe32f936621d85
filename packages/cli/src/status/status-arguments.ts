/** The arguments of `quorate status`. */
import { parseArgs } from 'node:util'
import { parseConnectString } from '@quorate/client'
import type { HostPort } from '@quorate/protocol'
import { wholeNumber } from '../arguments/command-line.ts'
import {
  type ConnectionFlags,
  connectionFlags,
  connectionHelp,
} from '../connection/connection-flags.ts'

export const usage: string = `usage: quorate status [HOSTS] [options]

Shows the role, engine, zxid, lag and health of each member of a Quorate or Apache ZooKeeper
ensemble, and autopilot's state and last decisions. HOSTS is a connect string (default
127.0.0.1:2181). One address is enough if the ensemble's configuration names the client ports of
the other members.

options
  --json            print one JSON object
  --timeout MS      how long to wait for each answer                     default 3000
  --max-lag N       the lag in transactions that is still healthy        default 1000
  --no-discover     check only HOSTS, and open no session
  --help            show this help

${connectionHelp}

exit codes
  0 healthy, 1 degraded, 2 invalid arguments, 3 no quorum, 4 no server answered
`

export interface StatusArguments {
  readonly addresses: readonly HostPort[]
  readonly isJson: boolean
  readonly timeoutMs: number
  readonly lagMax: number
  readonly discovers: boolean
  readonly connection: ConnectionFlags
}

export const addressesMax = 255

/** @throws Error with a sentence for the user */
export function parseStatusArguments(args: readonly string[]): StatusArguments {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      ...connectionFlags,
      json: { type: 'boolean', default: false },
      timeout: { type: 'string', default: '3000' },
      'max-lag': { type: 'string', default: '1000' },
      'no-discover': { type: 'boolean', default: false },
    },
  })
  const { json, timeout, 'max-lag': lagMax, 'no-discover': isListOnly, ...connection } = values
  const hosts = positionals.length === 0 ? ['127.0.0.1:2181'] : positionals
  const addresses = hosts.flatMap((text) => parseConnectString(text).servers)
  if (addresses.length > addressesMax)
    throw new Error(`HOSTS has ${addresses.length} addresses, but the limit is ${addressesMax}.`)
  return {
    addresses,
    isJson: json,
    timeoutMs: wholeNumber('--timeout', timeout, { max: 600_000 }),
    lagMax: wholeNumber('--max-lag', lagMax, { min: 0, max: 4_294_967_295 }),
    discovers: !isListOnly,
    connection,
  }
}
