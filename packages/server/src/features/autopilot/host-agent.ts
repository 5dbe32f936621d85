/** Runs the cluster agent and the load agent in a member of an ensemble. This module is loaded only if the server needs an agent. */
import { randomUUID } from 'node:crypto'
import { Agent } from '@quorate/cluster/agent/agent'
import type { AgentPorts } from '@quorate/cluster/agent/agent-ports'
import { leaderReportOf } from '@quorate/cluster/agent/leader-report'
import { LoadAgent } from '@quorate/cluster/load/load-agent'
import type { LoadPolicy } from '@quorate/cluster/load/observer-demand'
import type { AutopilotConfig } from '@quorate/config/scaling/autopilot-config'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { agentClient } from '../../core/agent-client.ts'
import type { Ensemble } from '../../ensemble/ensemble.ts'
import { monotonicMs, Timers } from '../../event-loop/timers.ts'
import type { LogSink } from '../../logging/server-log.ts'
import type { ServerHealth } from '../../monitoring/server-health.ts'
import type { ClientPort, ServedConnection } from '../../network/client-port/client-port.ts'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import type { ConnectionShedding } from '../../network/client-port/connection-shedding.ts'

export interface AgentHost {
  readonly config: AutopilotConfig
  readonly ensemble: Ensemble
  readonly driver: ReplicaDriver
  readonly clientPort: ClientPort<ServedConnection>
  readonly partitions: PartitionHost | undefined
  readonly health: ServerHealth
  /** Not rate-limited: every step is logged, and the agent itself suppresses repetitions. */
  readonly log: LogSink
}

/** The caller starts and stops the agent. */
export function hostAgent(host: AgentHost): Agent {
  const { serverId, zab, identity } = host.ensemble.config
  const votersMin = zab.standaloneEnabled ? 2 : 1
  return new Agent(
    { ...host.config, uuid: identity?.uuid, clusterId: identity?.clusterId, serverId, votersMin },
    portsOf(host),
  )
}

function portsOf(host: AgentHost): AgentPorts {
  const { ensemble, driver, log } = host
  const { replica } = driver
  const { memberships, config } = ensemble
  // These timers run after pending input, so a pause of this process is not mistaken for the silence of its peers.
  const timers = new Timers()
  const isInTerm = (): boolean => driver.isServing && replica.state !== 'read-only'
  const ports: AgentPorts = {
    clock: { nowMs: monotonicMs, wakeAfter: (delayMs, wake) => timers.after(delayMs, wake) },
    wallMs: () => Date.now(),
    newUuid: () => randomUUID(),
    membership: () => (isInTerm() ? memberships.committed : undefined),
    leader() {
      if (!isInTerm() || replica.state !== 'leading') return undefined
      const { hasObserverMasters } = config.zab
      const report = leaderReportOf(
        replica.engineStatus(),
        memberships,
        monotonicMs(),
        hasObserverMasters,
      )
      const diverged = host.health.damagedPeers.filter(({ state }) => state === 'diverged')
      return report && { ...report, divergedIds: diverged.map(({ serverId }) => serverId) }
    },
    // Without an active leader, the tree may be half loaded or contain transactions that will be truncated.
    readLocal: (path) => (isInTerm() ? dataOf(replica.tree, path) : undefined),
    groupHosts: () => host.partitions?.node.placement.groups.flatMap(({ hosts }) => hosts) ?? [],
    health: () => host.health.groups,
    connect: () => agentClient(host.clientPort),
    log: (event) => log.write(event),
  }
  // A Zab leader is demoted instead: the reconfiguration designates a successor even among peers that do not support transfers.
  if (config.consensus === 'zab') return ports
  return {
    ...ports,
    transferLeadership: (id) => driver.enter(() => replica.transferLeadership(id)),
  }
}

function dataOf({ znodes }: Tree, path: string): Uint8Array | undefined {
  const bytes = Buffer.from(path)
  const node = znodes.find(bytes, 0, bytes.length)
  return node === absent ? undefined : (znodes.dataCopy(node) ?? new Uint8Array(0))
}

export interface LoadHost extends AgentHost {
  readonly policy: LoadPolicy
  readonly agent: Agent
  readonly shedding: ConnectionShedding
}

/** The caller starts and stops the agent. */
export function hostLoadAgent(host: LoadHost): LoadAgent {
  const { agent, driver, shedding } = host
  const { replica } = driver
  return new LoadAgent(host.ensemble.config.serverId, host.policy, {
    ...portsOf(host),
    registry: () => agent.registry(),
    withClient: (work) => agent.withClient(work),
    counters: () => ({
      nowMs: monotonicMs(),
      busyMs: performance.eventLoopUtilization().active,
      readCount: replica.inspection.requestLatencies().read.count,
      txnCount: replica.inspection.appliedCount,
    }),
    clients: () => ({
      connections: shedding.clientCount,
      acceptsClients: driver.admitsClients && !shedding.isDraining,
    }),
    moveClients: (count) => shedding.move(count),
    log: (event) => host.log.write(event),
  })
}
