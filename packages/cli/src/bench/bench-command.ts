/** `quorate bench`: a load generator for any server that speaks ZooKeeper's client protocol. */
import { type Command, defineCommand } from '../arguments/command.ts'
import { UsageError } from '../arguments/usage-error.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { denialAdvice } from '../connection/login.ts'
import { diagnoseTls } from '../connection/tls-diagnosis.ts'
import type { Messages } from '../terminal/messages.ts'
import { type BenchCommandLine, benchSyntax } from './bench-options.ts'
import { modes } from './modes.ts'
import { renderFigures } from './report.ts'

export const run: Command = defineCommand(benchSyntax, work)

async function work(
  { mode, wantsJson, connection, options }: BenchCommandLine,
  { warn }: Messages,
): Promise<void> {
  const measure = modes.get(mode)
  if (measure === undefined)
    throw new UsageError(`Invalid mode "${mode}": expected one of ${[...modes.keys()].join(', ')}.`)
  // The load threads take only plain data, and their sessions never reconnect.
  const {
    saslFile: _sasl,
    digestFile: _digest,
    ...security
  } = await loadConnectionSecurity(connection, process.env, warn)
  try {
    const servers = options.servers.map((server) => ({ ...server, ...security }))
    const figures = { mode, ...(await measure({ ...options, servers })) }
    process.stdout.write(`${wantsJson ? JSON.stringify(figures) : renderFigures(figures)}\n`)
  } catch (error) {
    const { message } = error as Error
    process.stderr.write(`quorate bench ${mode}: ${message}\n`)
    const [finding] = message.includes('NoAuth')
      ? [denialAdvice(security)]
      : await diagnoseTls(options.servers, security.tls)
    if (finding !== undefined) warn(finding)
    // Exit now: the remaining connections and threads would otherwise continue until the run ends.
    process.exit(1)
  }
}
