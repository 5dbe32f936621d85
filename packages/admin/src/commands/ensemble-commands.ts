/** The admin commands about the ensemble. They answer alike for every consensus engine. */
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import { counterOf, epochOf, formatZxid } from '@quorate/protocol/txn/zxid'
import type {
  EnsembleView,
  InspectedServer,
} from '@quorate/server/four-letter-words/inspected-server'
import type { CommandFields } from './command-json.ts'

/** Apache ZooKeeper answers like a standalone server while a member has no quorum. */
function servedEnsemble(server: InspectedServer): EnsembleView | undefined {
  return server.isServing && server.mode !== 'read-only' ? server.ensemble : undefined
}

export function leader(server: InspectedServer): CommandFields {
  const ensemble = servedEnsemble(server)
  if (ensemble === undefined) return { error: 'server is not initialized' }
  const { leaderId = -1, memberById } = ensemble
  const hosts = memberById.get(leaderId)?.quorumAddresses.map(({ host }) => host) ?? []
  return { is_leader: server.mode === 'leader', leader_id: leaderId, leader_ip: hosts.join('|') }
}

export function observers(server: InspectedServer): CommandFields {
  const ids = servedEnsemble(server)?.observerIds ?? []
  return { synced_observers: ids.length, observers: ids.map((sid) => ({ sid })) }
}

export function votingView(server: InspectedServer): CommandFields {
  const members = [...(servedEnsemble(server)?.memberById.values() ?? [])]
  const voters = members
    .filter(({ isVoter }) => isVoter)
    .map(({ id, quorumAddresses, electionAddresses, clientAddress }) => [
      id,
      {
        server_addresses: quorumAddresses.map(formatHostPort),
        election_addresses: electionAddresses.map(formatHostPort),
        client_address: clientAddress === undefined ? '' : formatHostPort(clientAddress),
        learner_type: 'participant',
      },
    ])
  return { current_config: Object.fromEntries(voters) as CommandFields }
}

export function zabState(server: InspectedServer): CommandFields {
  const ensemble = servedEnsemble(server)
  if (ensemble === undefined) return { voting: false, zabstate: '' }
  const { serverId } = server.configuration
  const own = ensemble.memberById.get(serverId)
  const { lastZxid } = server.view()
  return {
    myid: serverId,
    is_leader: server.mode === 'leader',
    quorum_address: addressSet(own?.quorumAddresses ?? []),
    election_address: addressSet(own?.electionAddresses ?? []),
    client_address: own?.clientAddress === undefined ? null : formatHostPort(own.clientAddress),
    voting: own?.isVoter ?? false,
    last_zxid: `0x${formatZxid(lastZxid)}`,
    zab_epoch: epochOf(lastZxid),
    zab_counter: counterOf(lastZxid),
    // A member serves only in this phase.
    zabstate: 'broadcast',
  }
}

/** Compatibility: the `reachable` fields are left out. Apache ZooKeeper pings the addresses to fill them in. */
function addressSet(addresses: readonly HostPort[]): CommandFields {
  const ports = [...new Set(addresses.map(({ port }) => port))]
  return {
    empty: addresses.length === 0,
    all_addresses: addresses.map(formatHostPort),
    wildcard_addresses: ports.map((port) => `0.0.0.0:${port}`),
    all_ports: ports,
    all_host_strings: [...new Set(addresses.map(({ host }) => host))],
    one: addresses[0] && formatHostPort(addresses[0]),
  }
}
