/**
 * A firewall rule closes the quorum ports of some servers, usually the leader's among them. Their election ports and their outgoing
 * connections keep working, so they can still win an election and can still follow.
 */
import type { Fault } from './fault.ts'
import { disconnect } from './withhold.ts'

const leaderChance = 0.8
const otherChance = 0.2

export const blockQuorumPort: Fault = {
  name: 'network.block-quorum-port',
  weight: 3,
  durationLeastMs: 1_500,
  durationMostMs: 5_000,
  isHarsh: true,
  begin(targets, random) {
    const { ensemble, network, world } = targets
    if (ensemble === undefined) return undefined
    const { leader, servers } = ensemble
    const blocked = servers.filter((it) =>
      random.chance(it === leader ? leaderChance : otherChance),
    )
    for (const { host } of blocked) {
      const rule = random.pick(['refuse', 'drop'] as const)
      world.scheduler.note('nemesis', 'makes the quorum port of % % connections', host.name, rule)
      network.filterQuorumPort(host, rule)
      for (const server of servers) disconnect(targets, server, host.name)
    }
    return () => {
      for (const { host } of blocked) network.filterQuorumPort(host, undefined)
    }
  },
}
