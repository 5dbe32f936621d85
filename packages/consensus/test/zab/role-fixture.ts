/** One role of the engine by itself, with a disk and peers that the test controls step by step. */
import assert from 'node:assert/strict'
import {
  type Appointment,
  type Dialling,
  type DialListener,
  type LeaderTerm,
  type LearnerTerm,
  type Membership,
  type Proposal,
  zabDefaults,
  type ZabOptions,
} from '@quorate/consensus'
import {
  encodeAckEpoch,
  encodeLeaderInfo,
  encodeLearnerInfo,
  isWellFormedTxn,
  JuteWriter,
  PacketType,
  type SessionId,
  writeQuorumPacket,
  type Zxid,
} from '@quorate/protocol'
import { Leader } from '../../src/zab/leader/leader.ts'
import { Learner } from '../../src/zab/learner/learner.ts'
import { MasterRotation } from '../../src/zab/learner/master-rotation.ts'
import { LogSync } from '../../src/parts/log/log-sync.ts'
import { ProposalWindow } from '../../src/parts/log/proposal-window.ts'
import type { RoleEnd } from '../../src/parts/role-life.ts'
import { GrantGate } from '../../src/parts/peers/grant-gate.ts'
import type { RoleParts } from '../../src/zab/role-parts.ts'
import { PacketTrace } from '../transcripts/packet-trace.ts'
import { type MemoryDisk, MemoryHistory } from '../world/memory-history.ts'
import { membershipOf, MemoryMemberships } from '../world/memberships.ts'
import { VirtualTime } from '../world/virtual-time.ts'
import { FakeLink } from '../world/fake-link.ts'
import { diskAt11, txnOf, z11, z20 } from '../world/transactions.ts'

export interface RoleFixtureOptions {
  readonly disk?: Partial<MemoryDisk>
  readonly options?: Partial<ZabOptions>
  readonly voters?: readonly number[]
}

/** The peer's end of a connection with the role. */
export class ScriptedPeer extends FakeLink {
  /** What the role has sent. */
  readonly packets: string[] = []
  readonly #trace = new PacketTrace(() => true)

  override write(bytes: Uint8Array, start: number, end: number): boolean {
    this.packets.push(...this.#trace.take(bytes.slice(start, end)))
    return true
  }

  send(type: number, zxid: Zxid, data: Uint8Array | null = null): void {
    const writer = new JuteWriter(64)
    writeQuorumPacket(writer, type, zxid, data)
    this.sendRaw(writer.copy())
  }

  propose(zxid: Zxid): void {
    this.send(PacketType.proposal, zxid, txnOf(zxid).bytes)
  }

  sendCommitted(zxid: Zxid): void {
    this.propose(zxid)
    this.send(PacketType.commit, zxid)
  }

  sendRaw(bytes: Uint8Array): void {
    this.listener?.received(bytes, 0, bytes.length)
  }
}

export class RoleFixture extends VirtualTime {
  readonly history: MemoryHistory
  readonly window: ProposalWindow
  readonly logSync: LogSync
  /** Operations of the disk that wait to be completed. */
  readonly operations: { readonly what: string; readonly run: () => void }[] = []
  readonly reports: string[] = []
  readonly delivered: Zxid[] = []
  /** Sessions that the learner has reported as moved. */
  readonly moved: SessionId[] = []
  isServing = false
  learnerTerm: LearnerTerm | undefined
  /** Set if the role leads. */
  term: LeaderTerm | undefined
  end: RoleEnd | undefined
  readonly #parts: RoleParts
  #role: Leader | Learner | undefined
  #isTurnEndDue = false

  constructor(fixture: RoleFixtureOptions = {}) {
    super()
    const membership = membershipOf({ voters: fixture.voters ?? [1, 2, 3] })
    this.history = new MemoryHistory((what, run) => this.operations.push({ what, run }))
    this.history.plant(fixture.disk ?? {})
    const options: ZabOptions = { ...zabDefaults, tickTimeMs: 200, serverId: 1, ...fixture.options }
    this.window = new ProposalWindow(options.commitLogCount)
    this.window.reset(this.history.recent, this.history.lastZxid)
    this.logSync = new LogSync(this.history)
    const deliver = (proposal: Proposal): void => {
      this.history.apply(proposal)
      this.delivered.push(proposal.zxid)
    }
    const ports = this.#ports(membership, deliver)
    this.#parts = {
      options,
      window: this.window,
      logSync: this.logSync,
      epochHeard: 0,
      ended: (end) => {
        this.end = end
        this.#role?.end(() => {})
      },
      established: () => {},
      servedBy: (_epoch, peerId) => new Set([peerId]),
      activated: () => {},
      ports,
      grants: new GrantGate(ports, this.window),
    }
  }

  get isOver(): boolean {
    return this.end !== undefined
  }

  /** The leaders that a learner has connected to; the last one is the present one. */
  readonly peers: ScriptedPeer[] = []

  /** The servers that the learner has dialled, such as `leader 3` and `master 1`. */
  readonly dialled: string[] = []

  learn(isObserver = false): ScriptedPeer {
    const { options, ports } = this.#parts
    const masters =
      isObserver && options.hasObserverMasters
        ? new MasterRotation(options.serverId, ports.memberships)
        : undefined
    this.#role = new Learner(this.#parts, 3, isObserver, masters)
    this.#role.start()
    this.endTurn()
    return this.peers[0]
  }

  lead(): Leader {
    const leader = new Leader(this.#parts)
    this.#role = leader
    leader.start()
    this.endTurn()
    return leader
  }

  /** A learner connects to the leader. */
  connect(leader: Leader): ScriptedPeer {
    const peer = new ScriptedPeer()
    peer.listener = leader.accept(peer, 'learners')
    return peer
  }

  /** The elected leader of {@link learn} looks for a leader itself. */
  leaderLeft(): void {
    if (this.#role instanceof Learner) this.#role.leaderLeft()
    this.endTurn()
  }

  /** An observer connects to the follower that {@link learn} has begun. */
  connectObserver(): ScriptedPeer {
    const peer = new ScriptedPeer()
    if (this.#role instanceof Learner) peer.listener = this.#role.accept(peer)
    if (peer.listener === undefined) throw new Error('no follower serves observers')
    return peer
  }

  #dial(to: string, listener: DialListener): Dialling {
    const peer = new ScriptedPeer()
    this.dialled.push(to)
    this.peers.push(peer)
    peer.listener = listener.opened(peer)
    return { cancel() {} }
  }

  endTurn(): void {
    while (this.#isTurnEndDue) {
      this.#isTurnEndDue = false
      this.#role?.turnEnded()
    }
  }

  /** Completes the oldest operation of the disk. @returns what it was */
  complete(): string {
    const operation = this.operations.shift()
    if (operation === undefined) throw new Error('no operation of the disk is in flight')
    operation.run()
    this.endTurn()
    return operation.what
  }

  /** Ends the event-loop iteration, and completes all disk operations. @returns what they were */
  completeAll(): readonly string[] {
    this.endTurn()
    const done: string[] = []
    while (this.operations.length > 0) done.push(this.complete())
    return done
  }

  /** Each timer is an event-loop iteration of its own. */
  override after(delayMs: number, run: () => void): Appointment {
    return super.after(delayMs, () => {
      run()
      this.endTurn()
    })
  }

  #ports(membership: Membership, deliver: (proposal: Proposal) => void): RoleParts['ports'] {
    return {
      clock: this,
      isWellFormed: isWellFormedTxn,
      history: this.history,
      memberships: new MemoryMemberships(membership),
      election: {
        hasDelivered: true,
        send: () => {},
        connectAll: () => {},
        restart: () => {},
      },
      host: {
        leadingStarted: (term) => {
          this.isServing = true
          this.term = term
          return {
            deliver,
            requestForwarded: () => {},
            syncAsked: () => {},
            revalidationAsked: () => {},
            sessionTouched: () => {},
            learnerLeft: () => {},
          }
        },
        learningStarted: (term) => {
          this.isServing = true
          this.learnerTerm = term
          return {
            deliver,
            syncAnswered: () => {},
            revalidated: () => {},
            sessionMoved: (session) => this.moved.push(session),
            takeTouches: () => {},
          }
        },
        termEnded: () => {},
        membershipChanged: () => {},
        requestTurnEnd: () => {
          this.#isTurnEndDue = true
        },
      },
      dial: (serverId, listener) => this.#dial(`leader ${serverId}`, listener),
      dialMaster: (serverId, listener) => this.#dial(`master ${serverId}`, listener),
      report: ({ code }) => this.reports.push(code),
    }
  }
}

/**
 * Plays a leader that has received FOLLOWERINFO, until the learner has accepted its epoch.
 * @param capabilities omitted for an Apache ZooKeeper leader
 */
export function acceptEpoch(
  fixture: RoleFixture,
  leader: ScriptedPeer,
  epochZxid: Zxid,
  capabilities?: number,
): void {
  const info = encodeLeaderInfo({ protocolVersion: 0x1_00_00, capabilities })
  leader.send(PacketType.leaderInfo, epochZxid, info)
  fixture.completeAll()
}

/** Plays a leader whose history ends at 1:1 like the learner's, from the accepted epoch 2 until the learner serves. */
export function serveLearner(fixture: RoleFixture, leader: ScriptedPeer): void {
  leader.send(PacketType.diff, z11)
  leader.send(PacketType.newLeader, z20)
  fixture.completeAll()
  leader.send(PacketType.upToDate, -1)
  fixture.endTurn()
  assert.ok(fixture.isServing)
}

/** A learner that has 1:1 and serves in epoch 2, under a leader or master with these capabilities. */
export function servingLearner(
  capabilities: number | undefined,
  options: Partial<ZabOptions> = {},
  isObserver = false,
) {
  const fixture = new RoleFixture({ disk: diskAt11, options })
  const leader = fixture.learn(isObserver)
  acceptEpoch(fixture, leader, z20, capabilities)
  serveLearner(fixture, leader)
  leader.packets.length = 0
  return { fixture, leader }
}

/** The stream of a SNAP with these transactions, in the format of `MemoryHistory`. */
export function snapshotOf(zxids: readonly Zxid[]): Uint8Array {
  const writer = new JuteWriter(64)
  writer.writeInt(zxids.length)
  for (const zxid of zxids) {
    writer.writeLong(zxid)
    writer.writeBuffer(txnOf(zxid).bytes)
  }
  writer.writeString('BenWasHere')
  return writer.copy()
}

export interface ScriptedLearner {
  readonly id: number
  readonly lastZxid: Zxid
  readonly epoch: number
  /** Set for a Quorate server. */
  readonly capabilities?: number | undefined
}

/** As a follower: FOLLOWERINFO. */
export function introduce(
  fixture: RoleFixture,
  peer: ScriptedPeer,
  learner: ScriptedLearner,
): void {
  const info = encodeLearnerInfo({
    serverId: learner.id,
    protocolVersion: 0x1_0000,
    configVersion: 0,
    capabilities: learner.capabilities,
  })
  peer.send(PacketType.followerInfo, learner.epoch * 2 ** 32, info)
  fixture.endTurn()
}

/** As a follower: FOLLOWERINFO, and ACKEPOCH once the leader has its epoch. */
export function follow(
  fixture: RoleFixture,
  leader: Leader,
  learner: ScriptedLearner,
): ScriptedPeer {
  const peer = fixture.connect(leader)
  introduce(fixture, peer, learner)
  fixture.completeAll()
  peer.send(PacketType.ackEpoch, learner.lastZxid, encodeAckEpoch(learner.epoch))
  fixture.completeAll()
  return peer
}
