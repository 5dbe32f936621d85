/** Decides whether a server runs the cluster agent, and loads its code only then. */
import type { EnsembleConfig, ServerConfig } from '@quorate/config'
import type { ServerOperations } from '../monitoring/server-operations.ts'
import type { AgentHost } from './host-agent.ts'

export type AgentFactory = (
  host: Omit<AgentHost, 'config'> & Pick<ServerOperations, 'shedding'>,
) => Pick<ServerOperations, 'autopilot' | 'load'>

/** Undefined if the server needs no agent. */
export async function agentFactoryOf(server: {
  readonly config: ServerConfig
  readonly ensemble?: EnsembleConfig | undefined
}): Promise<AgentFactory | undefined> {
  const { autopilot: config, autoscale: policy, join } = server.config
  if (server.ensemble === undefined || config === undefined) return undefined
  if (!config.policy.enabled && policy === undefined && join === undefined) return undefined
  const { hostAgent, hostLoadAgent } = await import('./host-agent.ts')
  return (host) => {
    const agent = hostAgent({ ...host, config })
    return { autopilot: agent, load: policy && hostLoadAgent({ ...host, config, policy, agent }) }
  }
}
