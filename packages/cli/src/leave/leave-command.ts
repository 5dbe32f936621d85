/** `quorate leave`: removes a member from its cluster. */
import { JoinError, leaveCluster, type LeaveResult } from '@quorate/cluster'
import { printableText } from '@quorate/log'
import {
  ConfigError,
  ExitCode,
  type LeaveTarget,
  openJoinEndpoint,
  openLeaveTarget,
  resolveConfig,
  ServerError,
} from '@quorate/server'
import { type LeaveCommand, parseLeaveArguments, usage } from './leave-arguments.ts'
import { UsageError } from '../server/server-arguments.ts'
import { ignoreClosedOutput } from '../terminal/closed-output.ts'

/** @returns the exit code */
export async function run(args: readonly string[]): Promise<number> {
  ignoreClosedOutput()
  try {
    const command = parseLeaveArguments(args)
    if (command === 'help') process.stdout.write(usage)
    else print(...linesOf(await leave(command)))
    return ExitCode.finished
  } catch (error) {
    const isInvalid =
      error instanceof UsageError || error instanceof ConfigError || error instanceof ServerError
    if (!isInvalid && !(error instanceof JoinError)) throw error
    process.stderr.write(`quorate leave: ${printableText(error.message)} (${error.code})\n`)
    return isInvalid ? ExitCode.invalidInvocation : ExitCode.unexpectedError
  }
}

async function leave(command: LeaveCommand): Promise<LeaveResult> {
  const { endpoint, isAbsent, servers, ...own } = await targetOf(command)
  const { serverId, dryRun, timeoutMs } = command
  if (serverId === undefined && isAbsent) return { type: 'absent', serverId }
  try {
    return await leaveCluster(endpoint.caller, {
      ...endpoint.addressChoice,
      ...(serverId === undefined ? own : { serverId }),
      servers,
      dryRun,
      timeoutMs,
      progress: (phase, id) =>
        print(phase === 'draining' ? `Draining server ${id}.` : `Removing server ${id}.`),
    })
  } catch (error) {
    if (error instanceof JoinError && error.code === 'JOIN_UNAUTHORIZED' && endpoint.secretNote)
      error.message += ` ${endpoint.secretNote}`
    throw error
  } finally {
    endpoint.caller.close()
  }
}

async function targetOf({ target }: LeaveCommand): Promise<LeaveTarget> {
  if ('server' in target) {
    const endpoint = await openJoinEndpoint(target.secretFile, target.server.port)
    return { endpoint, servers: [target.server], isAbsent: false }
  }
  const { config } = resolveConfig(target)
  const { ensemble, join } = config
  if (ensemble === undefined)
    throw new UsageError('The configuration describes a standalone server, which has no cluster.')
  if (join?.secretFile === undefined && ensemble.peerTls?.dialsTls !== true)
    throw new UsageError(
      'The configuration has no join secret or peer certificate. Add --secret-file.',
    )
  return await openLeaveTarget(config, ensemble)
}

function linesOf(result: LeaveResult): readonly string[] {
  const name = result.serverId === undefined ? 'The server' : `Server ${result.serverId}`
  if (result.type === 'absent') return [`${name} is not a member.`]
  if (result.type === 'removed') return [`${name} has left the cluster.`]
  const steps = result.steps.map(
    ({ action, serverId, reason }) => `  ${action} server ${serverId}: ${reason}`,
  )
  return [`${name} can leave safely. The leader would take these steps:`, ...steps]
}

function print(...lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${printableText(line)}\n`).join(''))
}
