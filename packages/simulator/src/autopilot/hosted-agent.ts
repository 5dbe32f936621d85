/** Runs the real autopilot agent in a simulated member, with the same interfaces that a real server provides. */
import { ZooKeeper } from '@quorate/client/core'
import { Agent } from '@quorate/cluster/agent/agent'
import type { AgentOptions, AgentPorts } from '@quorate/cluster/agent/agent-ports'
import { leaderReportOf } from '@quorate/cluster/agent/leader-report'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { ServerReplica } from '@quorate/replica/composition/server-replica'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { Prng } from '../prng.ts'
import type { SimulatedMemberDriver } from '../server/simulated-member-driver.ts'
import type { ProcessPorts } from './process-ports.ts'

export interface AgentParts extends Pick<AgentPorts, 'newUuid' | 'log'> {
  readonly driver: SimulatedMemberDriver
  readonly ports: ProcessPorts
  readonly random: Prng
  /** Whether the engine can transfer leadership to a chosen server. Zab cannot. */
  readonly canTransfer: boolean
  readonly isInTerm: () => boolean
}

const deadlineMs = 10_000

export function replicaOf({ member }: SimulatedMemberDriver): ServerReplica {
  if (!(member instanceof ServerReplica)) throw new Error('autopilot needs a real replica')
  return member
}

export function hostAgent(options: AgentOptions, parts: AgentParts): Agent {
  const { driver, ports, random, isInTerm } = parts
  const { memberships } = driver
  const member = replicaOf(driver)
  const { clock } = ports
  const world = { transport: ports.agentTransport(member), clock, random }
  return new Agent(options, {
    clock,
    wallMs: () => driver.wallMs,
    newUuid: () => parts.newUuid(),
    log: (event) => parts.log(event),
    membership: () => (isInTerm() ? memberships.committed : undefined),
    leader: () =>
      isInTerm() && member.state === 'leading'
        ? leaderReportOf(member.engineStatus(), memberships, clock.nowMs())
        : undefined,
    readLocal: (path) => (isInTerm() ? dataOf(member.tree, path) : undefined),
    groupHosts: () => [],
    health: () => undefined,
    connect: () => new ZooKeeper('in-process', { deadlineMs, onExpired: 'end' }, world),
    ...(parts.canTransfer && { transferLeadership: (id) => void member.transferLeadership(id) }),
  })
}

function dataOf({ znodes }: Tree, path: string): Uint8Array | undefined {
  const bytes = utf8Encode(path)
  const node = znodes.find(bytes, 0, bytes.length)
  return node === absent ? undefined : (znodes.dataCopy(node) ?? new Uint8Array(0))
}
