/** `quorate leave`: removes a member from its ensemble. */
import { JoinError } from '@quorate/cluster/join/join-error'
import { leaveCluster, type LeaveResult } from '@quorate/cluster/join/leave'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import type { Membership } from '@quorate/consensus/quorum/membership'
import {
  type LeaveTarget,
  openJoinEndpoint,
  openLeaveTarget,
} from '@quorate/server/join/open-leave'
import { ExitCode, ServerError } from '@quorate/server/lifecycle/server-error'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import { type Command, defineCommand } from '../arguments/command.ts'
import { UsageError } from '../arguments/usage-error.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { isSharedAddress } from '../connection/sightings.ts'
import type { Messages } from '../terminal/messages.ts'
import { type LeaveArguments, leaveSyntax } from './leave-arguments.ts'

export const run: Command = defineCommand(
  leaveSyntax,
  async (options, messages) => (await leave(options, messages)).forEach(messages.say),
  (error) =>
    error instanceof ConfigError || error instanceof ServerError
      ? ExitCode.invalidInvocation
      : undefined,
)

/** @returns the lines that report the result */
async function leave(command: LeaveArguments, { say, warn }: Messages): Promise<readonly string[]> {
  const { endpoint, isAbsent, servers, ...own } = await targetOf(command, warn)
  const { serverId, dryRun, timeoutMs } = command
  if (serverId === undefined && isAbsent) return linesOf({ type: 'absent', serverId })
  let membership: Membership | undefined
  try {
    const result = await leaveCluster(endpoint.caller, {
      ...endpoint.addressChoice,
      ...(serverId === undefined ? own : { serverId }),
      servers,
      dryRun,
      timeoutMs,
      membershipFound: (found) => void (membership = found),
      progress: (phase, id) =>
        say(
          `${phase === 'draining' ? 'Draining' : 'Removing'} server ${labelsIn(membership, id)}.`,
        ),
    })
    return linesOf(result, membership)
  } catch (error) {
    if (error instanceof JoinError && error.code === 'JOIN_UNAUTHORIZED' && endpoint.secretNote)
      error.message += ` ${endpoint.secretNote}`
    throw error
  } finally {
    endpoint.caller.close()
  }
}

async function targetOf(
  { target, serverId }: LeaveArguments,
  warn: Messages['warn'],
): Promise<LeaveTarget> {
  if ('servers' in target) {
    const { tls } = await loadConnectionSecurity(target.connection, process.env, warn)
    if (serverId === undefined && (await isSharedAddress(target.servers[0]!, tls)))
      throw new UsageError(
        'Several members answer at the address in --server. Choose one with --id.',
      )
    const endpoint = await openJoinEndpoint(target.secretFile, target.servers[0]!.port, tls)
    return { endpoint, servers: target.servers, isAbsent: false }
  }
  const { configFile, flags } = target
  const file = configFile === undefined ? undefined : readConfigFile(configFile)
  const { config } = resolveConfig({ file, environment: process.env, flags })
  const { ensemble, join } = config
  if (ensemble === undefined)
    throw new UsageError('The configuration describes a standalone server, which has no ensemble.')
  if (join?.secretFile === undefined && ensemble.peerTls?.dialsTls !== true)
    throw new UsageError(
      'The configuration has no join secret or peer certificate. Add --secret-file.',
    )
  return await openLeaveTarget(config, ensemble)
}

function linesOf(result: LeaveResult, membership?: Membership): readonly string[] {
  const name =
    result.serverId === undefined ? 'The server' : `Server ${labelsIn(membership, result.serverId)}`
  if (result.type === 'absent') return [`${name} is not a member.`]
  if (result.type === 'removed') return [`${name} has left the ensemble.`]
  const steps = result.steps.map(
    ({ action, serverId, reason }) =>
      `  ${action} server ${labelsIn(membership, serverId)}: ${reason}`,
  )
  return [`${name} can leave safely. The leader would take these steps:`, ...steps]
}
