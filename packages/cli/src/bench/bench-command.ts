/** `quorate bench`: a load generator for any server that speaks ZooKeeper's client protocol. */
import { printableText } from '@quorate/log'
import { type BenchCommandLine, parseBenchArguments } from './bench-options.ts'
import { modes } from './modes.ts'
import { renderFigures } from './report.ts'
import { ConnectionOptionError } from '../connection/connection-error.ts'
import { connectionHelp } from '../connection/connection-flags.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { diagnoseTls } from '../connection/tls-diagnosis.ts'

const usage = `usage: quorate bench MODE [options]

Benchmarks a running Quorate or ZooKeeper server. Every mode also checks the order,
error codes and zxids of the replies.

modes
  load       random reads and writes in a closed loop; Ctrl-C ends it early and
             prints the results so far
  create     create nodes, then delete them
  fill       create nodes and keep them
  watch      watch every node from every connection, and write each node once per round
  sessions   open and close sessions
  pauses     ping on an idle session; the longest round trip is the longest stall
  outage     measure the longest time without an acknowledged write while you stop a
             server, then verify that no acknowledged write was lost
  probe      wait until the server answers a read, and report the time

options                                                               default
  --server HOST:PORT,... servers to spread the connections over       127.0.0.1:2181
  --connections N        number of connections                        50
  --depth N              requests in flight per connection            1
  --reads N              percentage of reads (load)                   100
  --size N               value size in bytes                          1024
  --keys N               number of nodes                              1000
  --seconds N            duration of the measurement                  4
  --warm-up N            seconds before the measurement (load)        1
  --rounds N             number of rounds (watch)                     10
  --interval N           milliseconds between pings (pauses)          1
  --threads N            threads that generate the load (load)        1
  --seed N               seed for choosing keys (load)                1
  --path PATH            node to read (probe)                         /
  --timeout N            seconds to wait (probe)                      60
  --server-pid N,...     also report the CPU time, memory and disk writes of these
                         server processes (Linux only)
  --json                 print one line of JSON instead of a table

${connectionHelp}

Exit codes: 0 success, 1 the run failed, 2 invalid arguments.
`

/** @returns the exit code: 0 done, 1 the run failed, 2 wrong arguments */
export async function run(args: readonly string[]): Promise<number> {
  let commandLine: BenchCommandLine
  try {
    commandLine = parseBenchArguments(args)
  } catch (error) {
    process.stderr.write(`quorate bench: ${(error as Error).message}\n`)
    return 2
  }
  const { mode = '', wantsHelp, wantsJson, options } = commandLine
  const measure = modes.get(mode)
  if (wantsHelp) {
    process.stdout.write(usage)
    return 0
  }
  if (measure === undefined) {
    process.stderr.write(
      `quorate bench: Invalid mode "${mode}": expected one of ${[...modes.keys()].join(', ')}.\n`,
    )
    return 2
  }
  let security: ConnectionSecurity
  try {
    security = await loadConnectionSecurity(commandLine.connection, process.env, report)
  } catch (error) {
    if (!(error instanceof ConnectionOptionError)) throw error
    report(`${error.message} (${error.code})`)
    return 2
  }
  try {
    const servers = options.servers.map((server) => ({ ...server, ...security }))
    const figures = { mode, ...(await measure({ ...options, servers })) }
    process.stdout.write(`${wantsJson ? JSON.stringify(figures) : renderFigures(figures)}\n`)
    return 0
  } catch (error) {
    process.stderr.write(`quorate bench ${mode}: ${(error as Error).message}\n`)
    const [finding] = await diagnoseTls(options.servers, security.tls)
    if (finding !== undefined) report(finding)
    // Exit now: the remaining connections and threads would otherwise continue until the run ends.
    return process.exit(1)
  }
}

function report(text: string): void {
  process.stderr.write(`quorate bench: ${printableText(text)}\n`)
}
