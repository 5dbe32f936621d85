/** Parses and validates the options of `quorate bench`. */
import { durationOr, type Read } from '../arguments/duration.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { aclOf, aclOption } from '../connection/acl-option.ts'
import {
  type ConnectionFlags,
  connectionFlagsOf,
  securityOptions,
  serverOption,
} from '../connection/connection-flags.ts'
import { parseListedServers } from '../connection/listed-servers.ts'
import type { NodeAccess } from './key-space.ts'
import type { LoadOptions } from './load.ts'

export interface BenchOptions extends LoadOptions, NodeAccess {
  readonly rounds: number
  readonly intervalMs: number
  readonly threadCount: number
  /** The node that `probe` reads, which must exist. */
  readonly path: string
  readonly timeoutSeconds: number
}

export interface BenchCommandLine {
  readonly mode: string
  readonly wantsJson: boolean
  readonly connection: ConnectionFlags
  readonly options: BenchOptions
}

export const benchSyntax: Syntax<BenchCommandLine> = defineSyntax({
  name: 'bench',
  usage: ['MODE [options]'],
  description: `Benchmarks a running Quorate or ZooKeeper server. Every mode also checks the order,
error codes and zxids of the replies.

Modes:
  load       random reads and writes in a closed loop; Ctrl-C ends it early and
             prints the results so far
  create     create nodes, then delete them
  fill       create nodes and keep them
  watch      watch every node from every connection, and write each node once per round
  sessions   open and close sessions
  pauses     ping on an idle session; the longest round trip is the longest stall
  outage     measure the longest time without an acknowledged write while you stop a
             server, then verify that no acknowledged write was lost
  probe      wait until the server answers a read, and report the time`,
  operandsMax: 1,
  operandChoices: ['load', 'create', 'fill', 'watch', 'sessions', 'pauses', 'outage', 'probe'],
  options: {
    connections: {
      value: 'N',
      read: integer(1, 60_000),
      default: '50',
      help: 'number of connections',
    },
    depth: {
      value: 'N',
      read: integer(1, 10_000),
      default: '1',
      help: 'requests in flight per connection',
    },
    reads: { value: 'N', read: decimal(0, 100), default: '100', help: 'load: percentage of reads' },
    size: { value: 'N', read: integer(0, 1_000_000), default: '1024', help: 'value size in bytes' },
    keys: { value: 'N', read: integer(1, 10_000_000), default: '1000', help: 'number of nodes' },
    seconds: {
      value: 'DURATION',
      read: seconds(0.1, 86_400),
      default: '4s',
      help: 'duration of the measurement; a bare number means seconds',
    },
    'warm-up': {
      value: 'DURATION',
      read: seconds(0, 3_600),
      default: '1s',
      help: 'load: time before the measurement; a bare number means seconds',
    },
    rounds: {
      value: 'N',
      read: integer(1, 1_000_000),
      default: '10',
      help: 'watch: number of rounds',
    },
    interval: {
      value: 'DURATION',
      read: durationOr(decimal(0, 60_000), { minMs: 0, maxMs: 60_000 }),
      default: '1ms',
      help: 'pauses: time between pings; a bare number means milliseconds',
    },
    threads: {
      value: 'N',
      read: integer(1, 64),
      default: '1',
      help: 'load: threads that generate the load',
    },
    seed: {
      value: 'N',
      read: integer(0, 2 ** 31 - 1),
      default: '1',
      help: 'load: seed for choosing keys',
    },
    path: { value: 'PATH', default: '/', help: 'probe: node to read' },
    timeout: {
      value: 'DURATION',
      read: seconds(0.1, 86_400),
      default: '60s',
      help: 'probe: how long to wait; a bare number means seconds',
    },
    'server-pid': {
      value: 'N,...',
      help: 'also report the CPU time, memory and disk writes of these server processes (Linux only)',
    },
    acl: aclOption(),
    json: { help: 'print one line of JSON instead of a table' },
    server: serverOption('client addresses to spread the connections over'),
    ...securityOptions(),
  },
  examples: [
    'load --connections 50 --reads 90',
    'fill --keys 1000000 --size 100 --connections 8 --depth 128',
    'pauses --seconds 30 --json',
  ],
  exitCodes: { 0: 'success', 1: 'the run failed' },
  parse(values, [mode = ''], { given }): BenchCommandLine {
    const { servers, chroot } = parseListedServers(values.server ?? '127.0.0.1:2181')
    if (chroot !== '') throw new Error(`A benchmark cannot use the chroot ${chroot}. Remove it.`)
    const pids = values['server-pid']?.split(',') ?? []
    return {
      mode,
      wantsJson: values.json,
      connection: connectionFlagsOf(values, given),
      options: {
        servers: servers.map(({ host, port }) => ({ host, port })),
        connectionCount: values.connections,
        depth: values.depth,
        readPercent: values.reads,
        valueSize: values.size,
        keyCount: values.keys,
        seconds: values.seconds,
        warmUpSeconds: values['warm-up'],
        rounds: values.rounds,
        intervalMs: values.interval,
        threadCount: values.threads,
        seed: values.seed,
        acl: aclOf(values),
        path: values.path,
        timeoutSeconds: values.timeout,
        serverPids: pids.map((pid) => integer(1, 2 ** 31 - 1)(pid, '--server-pid')),
      },
    }
  },
})

function seconds(min: number, max: number): Read {
  return durationOr(decimal(min, max), { minMs: min * 1_000, maxMs: max * 1_000 }, 1_000)
}

function integer(min: number, max: number): Read {
  return (text, flag) => {
    const value = decimal(min, max)(text, flag)
    if (Number.isInteger(value)) return value
    throw new Error(`Invalid ${flag} "${text}": expected a whole number.`)
  }
}

function decimal(min: number, max: number): Read {
  return (text, flag) => {
    const value = Number(text)
    if (text.trim() !== '' && value >= min && value <= max) return value
    throw new Error(`Invalid ${flag} "${text}": expected a number from ${min} to ${max}.`)
  }
}
