/** A machine that runs `quorate server --join` with autopilot and `quorate.rejoin`. A founder may start from `server.N` lines. */
import type { Agent } from '@quorate/cluster/agent/agent'
import type { Policy } from '@quorate/cluster/autopilot/policy'
import { type AcceptorPorts, JoinAcceptor } from '@quorate/cluster/join/acceptor'
import { enrol, type IdentityStore } from '@quorate/cluster/join/enrolment'
import type { MemberIdentity, ServerIdentity } from '@quorate/cluster/join/identity'
import { JoinError } from '@quorate/cluster/join/join-error'
import { MemberService } from '@quorate/cluster/join/member-service'
import type { ProofGate } from '@quorate/cluster/peer-proof/proof-gate'
import { ProofPolicy, type StoredProof } from '@quorate/cluster/peer-proof/proof-policy'
import { ProofWatch } from '@quorate/cluster/peer-proof/proof-watch'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { type EnsembleOperator, EnsembleServer } from '../server/ensemble-server.ts'
import type { SimulatedMemberDriver } from '../server/simulated-member-driver.ts'
import { committedPath } from '../server/simulated-memberships.ts'
import type { AutopilotSettings } from './autopilot-settings.ts'
import { hostAgent, replicaOf } from './hosted-agent.ts'
import { type ClusterParts, credential, ProcessPorts } from './process-ports.ts'
import { gatePortsOf, linkCredentials } from './simulated-proof.ts'

export const clientPort = 2181

/** What the machines have in common. */
export interface ServerPool extends EnsembleOperator {
  readonly autopilot: AutopilotSettings
  readonly policy: Policy
  readonly seeds: readonly HostPort[]
  readonly idMax: number
  /** A machine has stored this ID. */
  granted(serverId: number, machine: JoiningServer): void
}

export class JoiningServer extends EnsembleServer {
  /** The operator is running `quorate leave` for it. */
  isLeaving = false
  readonly #number: number
  readonly #parts: ClusterParts
  readonly #ensemble: ServerPool
  /** How the server starts, until it is removed or loses its volume. After that, it joins. */
  #origin: 'lines' | 'bootstrap' | 'join' = 'join'
  /** Its identity file, which is replaced atomically. */
  #identity: ServerIdentity | undefined
  #agent: Agent | undefined
  #storedProof: StoredProof | undefined
  #peerProof: ProofWatch | undefined
  #uuidCount = 0

  constructor(number: number, parts: ClusterParts, ensemble: ServerPool) {
    super(number, { ...parts, operator: ensemble })
    this.#number = number
    this.#parts = parts
    this.#ensemble = ensemble
  }

  get address(): HostPort {
    return { host: this.host.name, port: clientPort }
  }

  get hasServerLines(): boolean {
    return this.#origin === 'lines'
  }

  /** The ID that its disk holds. */
  get storedId(): number | undefined {
    return this.hasServerLines || this.#identity?.state === 'member' ? this.serverId : undefined
  }

  get agent(): Agent | undefined {
    return this.role === undefined ? undefined : this.#agent
  }

  /** Makes this server one of the ensemble's initial members. */
  found(origin: 'lines' | 'bootstrap'): void {
    this.#origin = origin
  }

  loseVolume(): void {
    this.wipe()
    this.#identity = undefined
    this.#storedProof = undefined
    this.#origin = 'join'
  }

  override termEnded(): void {
    super.termEnded()
    this.#agent?.termEnded()
  }

  protected override nameOf(serverId: number): string {
    const member = this.memberships.flatMap(({ memberById }) => memberById.get(serverId) ?? [])[0]
    return member?.quorumAddresses[0]?.host ?? this.#ensemble.nameOf(serverId)
  }

  protected override boot(): void {
    const ports = new ProcessPorts(this.host, this.#parts)
    if (this.hasServerLines) return this.#run(ports, undefined)
    const { name } = this.host
    const mayBootstrap = this.#origin === 'bootstrap' && this.#identity?.state !== 'retired'
    const options = {
      seeds: mayBootstrap ? [] : this.#ensemble.seeds,
      mayBootstrap,
      mayRejoin: true,
      line: `${name}:2888:3888:observer;${name}:${clientPort}`,
      engine: this.#ensemble.consensus,
      zone: this.#zone,
      defaultPort: clientPort,
    }
    const enrolment = enrol(options, {
      caller: ports.caller,
      store: this.#store(),
      newUuid: () => this.#newUuid(),
      storePeerProof: (isRequired) =>
        (this.#storedProof = { isRequired, keys: [linkCredentials.key] }),
      startWaiting: (reply) => this.#acceptJoins(reply),
      log: ({ code, message }) => this.host.note('%: %', code, message),
    })
    ports.follow(enrolment, ({ identity }) => this.#run(ports, identity))
  }

  protected override gateOf(driver: SimulatedMemberDriver): ProofGate {
    const own = { serverId: this.serverId, clusterId: this.#identity?.clusterId }
    const policy = new ProofPolicy({ ...linkCredentials, ...own, stored: this.#storedProof })
    const ports = gatePortsOf(driver, this.host, this.world)
    const save = (state: StoredProof): Promise<boolean> => {
      this.#storedProof = state
      return Promise.resolve(true)
    }
    this.#peerProof = new ProofWatch(
      policy,
      { save, isRemoved: () => Promise.resolve(false) },
      ports.log,
    )
    return this.#peerProof.openGate({
      ...ports,
      dial: (id, listener) => void driver.dial('quorum', id, listener),
    })
  }

  get #zone(): string | undefined {
    const { zoneCount } = this.#ensemble.autopilot
    return zoneCount === 0 ? undefined : `zone${this.#number % zoneCount}`
  }

  #newUuid(): string {
    return `${this.host.name}-${++this.#uuidCount}`
  }

  #store(): IdentityStore {
    const { disk, world, host } = this
    return {
      readIdentity: () => this.#identity,
      writeIdentity: (identity) => (this.#identity = identity),
      readMembership: () => this.#ensemble.parse(utf8Decode(disk.contents(committedPath)!)),
      writeMembership: (serverId, { text, version }) => {
        disk.install(committedPath, utf8Encode(text))
        this.serverId = serverId
        this.#ensemble.granted(serverId, this)
        if (version === 0) return
        const { uuid } = this.#identity!
        world.observe({ type: 'idGranted', server: host.name, uuid, serverId, text })
      },
      // A simulated server loses its identity together with its data.
      lacksData: () => false,
      setDataAside: () => this.emptyDisk(),
    }
  }

  #run(ports: ProcessPorts, identity: MemberIdentity | undefined): void {
    // The bootstrapping command is used once. Later starts name the other machines.
    if (identity !== undefined) this.#origin = 'join'
    this.network.listen(this.host, undefined, 'join')
    const text = this.hasServerLines ? this.#ensemble.initialMembership(this) : ''
    this.startMember(text, (driver) => this.#serve(driver, ports, identity))
  }

  #serve(
    driver: SimulatedMemberDriver,
    ports: ProcessPorts,
    identity: MemberIdentity | undefined,
  ): void {
    const { serverId } = this
    const { policy, consensus: engine, seeds } = this.#ensemble
    const isInTerm = (): boolean => this.role !== undefined
    const agent = hostAgent(
      { ...identity, serverId, policy, zone: this.#zone },
      {
        driver,
        ports,
        isInTerm,
        random: this.random,
        canTransfer: engine !== 'zab',
        newUuid: () => this.#newUuid(),
        log: ({ code, message, fields }) => {
          this.host.note('%: %', code, message)
          if (code === 'AUTOPILOT_STEP') this.world.reported(`AUTOPILOT ${fields['action']}`)
        },
      },
    )
    this.#agent = agent
    agent.start()
    const service = new MemberService(
      { ...identity, serverId, engine, seeds: identity ? seeds : [], defaultPort: clientPort },
      {
        caller: ports.caller,
        peerProof: this.#peerProof,
        agent: () => agent,
        membership: () => driver.memberships.committed,
        offerMembership: (membership) => replicaOf(driver).offerMembership(membership),
        isServing: isInTerm,
        enforcesGrants: () => false,
        storeFormerMembers: () => Promise.resolve(),
        // IDs above the limit look occupied, so that the lower ones are reused within a run.
        hasSessionsOf: (id) =>
          id > this.#ensemble.idMax ||
          [...driver.member.tree.timeoutMsBySession.keys()].some((it) => it >> 56n === BigInt(id)),
        wallMs: () => driver.wallMs,
        drain: () => Promise.resolve(this.network.listen(this.host, undefined)),
        resume: () => driver.acceptClients(),
      },
    )
    driver.memberships.listener = () => {
      this.#parts.turns.begin()
      service.membershipChanged()
    }
    this.#acceptJoins((request) => service.answer(request))
    this.#parts.turns.begin()
    const removed = service.untilRemoved().catch((error: unknown) => {
      // Simulated servers never change address, so JOIN_ADDRESS_CHANGED means that another server now has this server's ID.
      if (!(error instanceof JoinError) || error.code !== 'JOIN_ADDRESS_CHANGED') throw error
    })
    ports.follow(removed, () => this.#exit(identity))
  }

  #exit(identity: MemberIdentity | undefined): void {
    this.host.note('has been removed, and exits')
    this.switchOff(false)
    if (identity === undefined) this.loseVolume()
    else this.#identity = { ...identity, state: 'retired' }
  }

  #acceptJoins(answer: AcceptorPorts['answer']): void {
    const unauthorized = (): void => {
      throw new Error(`${this.host.name} refuses the credential of the cluster`)
    }
    this.network.listen(
      this.host,
      (endpoint) => {
        const { life } = this.host
        const isOpen = (): boolean => life === this.host.life && !endpoint.isOver
        const link = {
          send: (bytes: Uint8Array) => void (isOpen() && endpoint.send(bytes)),
          close: () => void (isOpen() && endpoint.close()),
        }
        const acceptor = new JoinAcceptor(link, { credential, answer, unauthorized })
        endpoint.handler = {
          received: (bytes) => {
            this.#parts.turns.begin()
            acceptor.received(bytes)
          },
          drained: () => {},
          closed: () => {},
        }
      },
      'join',
    )
  }
}
