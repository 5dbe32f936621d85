/** The entry points of `quorate leave`. They load the code of joining only when they are called. */
import type { TlsOptions } from '@quorate/client'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import type { JoinEndpoint } from './join-endpoint.ts'
import type { LeaveTarget } from './leave-target.ts'

export type { JoinEndpoint, LeaveTarget }

/** The credentials, addresses and identity of the member that a configuration describes. */
export async function openLeaveTarget(
  config: ServerConfig,
  ensemble: EnsembleConfig,
): Promise<LeaveTarget> {
  return await (await import('./leave-target.ts')).leaveTargetOf(config, ensemble)
}

/**
 * @param tls given if the client ports use TLS
 * @throws ServerError SECURITY_UNUSABLE
 */
export async function openJoinEndpoint(
  secretFile: string,
  defaultPort: number,
  tls?: TlsOptions,
): Promise<JoinEndpoint> {
  return await (
    await import('./join-endpoint.ts')
  ).JoinEndpoint.open({ secretFile, defaultPort, tls })
}
