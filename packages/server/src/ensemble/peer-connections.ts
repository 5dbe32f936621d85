/** Dials the ports of other servers for the engine, and hands it the connections that other servers open. */
import type { NetConnectOpts, Socket } from 'node:net'
import type { ProofGate } from '@quorate/cluster/peer-proof/proof-gate'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { PeerPort } from '@quorate/consensus/engine/engine'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { PartitionNode } from '@quorate/partition/hosting/partition-node'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { PeerAuthentication } from '@quorate/security/peer-sasl/peer-authentication'
import type { Machine } from '../machine.ts'
import { PeerDial } from '../network/peer-ports/peer-dial.ts'
import type { Enter } from '../network/peer-ports/peer-socket-link.ts'
import type { PeerSockets } from '../network/peer-ports/peer-sockets.ts'
import { EarlyLearners } from './early-learners.ts'
import { atPort } from './own-ports.ts'
import type { PeerQuestions } from './peer-questions.ts'

export interface PeerConnectionsOptions {
  readonly config: Pick<EnsembleConfig, 'consensus' | 'observerMasterPort' | 'connectTimeoutMs'>
  readonly memberships: MembershipStore
  readonly sockets: PeerSockets
  readonly machine: Pick<Machine, 'connect'>
  readonly replica: () => ServerReplica
  /** Returns the node that reads the preambles on the quorum port, or undefined if the server is not partitioned. */
  readonly partitions?: (() => Pick<PartitionNode, 'accept'> | undefined) | undefined
  readonly questions: PeerQuestions
  readonly enter: Enter
  readonly dialFailed: (serverId: number, reason: string) => void
  readonly gate?: ProofGate | undefined
  readonly authentication?: PeerAuthentication | undefined
}

export class PeerConnections {
  readonly #parts: PeerConnectionsOptions
  /** Zab only: its learners may be Apache servers, which call a new election when they are turned away. */
  readonly #early: EarlyLearners | undefined

  constructor(parts: PeerConnectionsOptions) {
    this.#parts = parts
    const { consensus } = parts.config
    if (consensus === 'zab') this.#early = new EarlyLearners()
  }

  /**
   * @param given the addresses to dial; if empty, those in the membership
   * @param dialFailed replaces the report of a failure
   */
  dial(
    port: PeerPort,
    serverId: number,
    listener: DialListener,
    given: readonly HostPort[],
    dialFailed: PeerConnectionsOptions['dialFailed'] = this.#parts.dialFailed,
  ): Dialling {
    const { config, sockets, machine, enter, gate, authentication } = this.#parts
    const addresses = given.length > 0 ? given : this.#addressesOf(port, serverId)
    const connect = (options: NetConnectOpts): Socket => machine.connect(serverId, options)
    let socketDial: PeerDial | undefined
    const openSocket = (dialListener: DialListener): Dialling =>
      (socketDial = new PeerDial(
        { addresses, connect, timeoutMs: config.connectTimeoutMs, sockets, enter },
        dialListener,
      ))
    const open = (dialListener: DialListener): Dialling =>
      gate?.dial({ serverId, port }, dialListener, openSocket) ?? openSocket(dialListener)
    const reporting: DialListener = {
      ...(listener.initialMessage && { initialMessage: () => listener.initialMessage!() }),
      opened: (link, isIntroduced) => listener.opened(link, isIntroduced),
      failed: (reason) => {
        dialFailed(serverId, reason)
        listener.failed(reason)
      },
    }
    // Prefer the membership's address for authentication, because `given` may come from the unverified peer that asked for a call-back. Of
    // several addresses, the last one names the server, as in Apache ZooKeeper.
    const host = [...given, ...this.#addressesOf('quorum', serverId)].at(-1)?.host ?? ''
    const dialling =
      authentication?.dial({ serverId, port, host }, reporting, open) ?? open(reporting)
    // The first SASL message may wait for a Kerberos server.
    const isPrompt = authentication === undefined || sockets.upgrade?.upgradesDials === true
    return {
      cancel: () => dialling.cancel(),
      unansweredMs: () => socketDial?.unansweredMs() ?? 0,
      isMute: () => isPrompt && socketDial?.isMute() === true,
    }
  }

  accept(port: PeerPort, link: PeerLink): PeerLinkListener {
    const node = port === 'quorum' ? this.#parts.partitions?.() : undefined
    const toEngine = (): PeerLinkListener =>
      node?.accept(link, (rootLink) => this.#admit(port, rootLink)) ?? this.#admit(port, link)
    const toChanges = (): PeerLinkListener =>
      node?.accept(link) ?? this.#parts.replica().acceptChanges(link)
    const admit =
      port === 'quorum' ? () => this.#parts.questions.accept(link, toEngine, toChanges) : toEngine
    const { gate, authentication } = this.#parts
    const authenticate = (): PeerLinkListener =>
      authentication?.accept(port, link, admit) ?? admit()
    return gate?.accept(port, link, authenticate) ?? authenticate()
  }

  #admit(port: PeerPort, link: PeerLink): PeerLinkListener {
    const replica = this.#parts.replica()
    const isUndecided = replica.state === 'looking' || replica.state === 'read-only'
    if (port === 'quorum' && isUndecided && this.#early !== undefined) return this.#early.keep(link)
    return replica.accept(port, link)
  }

  /** Admits or dismisses the waiting learners once the election is decided. Call it after each event. */
  settleEarlyLearners(): void {
    if (this.#early === undefined || this.#early.isEmpty) return
    const replica = this.#parts.replica()
    const { state } = replica
    if (state === 'leading') this.#early.admit((link) => replica.accept('quorum', link))
    else if (state === 'following' || state === 'observing') this.#early.dismiss()
  }

  #addressesOf(port: PeerPort, serverId: number): readonly HostPort[] {
    const { committed, lastSeen } = this.#parts.memberships
    const members = [committed, lastSeen].flatMap(
      ({ memberById }) => memberById.get(serverId) ?? [],
    )
    if (port === 'election') {
      // Both configurations count: the pending one may already be active on every other server.
      const addresses = members.flatMap(({ electionAddresses }) => electionAddresses)
      return [...new Map(addresses.map((each) => [`${each.host}:${each.port}`, each])).values()]
    }
    const addresses = members[0]?.quorumAddresses ?? []
    return port === 'quorum' ? addresses : atPort(addresses, this.#parts.config.observerMasterPort)
  }
}
