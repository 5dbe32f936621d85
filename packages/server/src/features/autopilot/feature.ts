/** Autopilot, autoscaling and the registry of joined members. The agents' code is loaded only for a member that needs them. */
import type { Agent } from '@quorate/cluster/agent/agent'
import type { LoadAgent } from '@quorate/cluster/load/load-agent'
import type { FeatureWith } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'

export interface AutopilotView {
  /** Undefined unless autopilot or autoscaling is on, or servers can join. */
  readonly autopilot?: Agent | undefined
  /** Undefined unless autoscaling is on. */
  readonly load?: LoadAgent | undefined
}

export async function autopilotFeature(core: ServerCore): Promise<FeatureWith<AutopilotView>> {
  const { ensemble, driver, clientPort, partitions, health, shedding, unlimitedLog: log } = core
  const { autopilot: config, autoscale: policy, join } = core.config
  if (ensemble === undefined || config === undefined) return { view: {} }
  if (!config.policy.enabled && policy === undefined && join === undefined) return { view: {} }
  const { hostAgent, hostLoadAgent } = await import('./host-agent.ts')
  const host = { config, ensemble, driver, clientPort, partitions, health, log }
  const agent = hostAgent(host)
  const load = policy && hostLoadAgent({ ...host, policy, agent, shedding })
  return {
    view: { autopilot: agent, load },
    observer: { termEnded: () => agent.termEnded() },
    start() {
      agent.start()
      load?.start()
    },
    stop() {
      load?.stop()
      return agent.stop()
    },
    services: { autopilot: agent, autoscaling: load },
  }
}
