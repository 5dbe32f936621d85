/** One role or one engine by itself, with a disk and peers that the test controls step by step. */
import assert from 'node:assert/strict'
import type { Appointment, Dialling, DialListener } from '../../src/engine/peer-link.ts'
import type { LeaderTerm, LearnerTerm, Proposal } from '../../src/engine/terms.ts'
import { ZabEngine } from '../../src/zab/zab-engine.ts'
import { zabDefaults, type ZabOptions } from '../../src/zab/zab-ports.ts'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import {
  encodeAckEpoch,
  encodeLeaderInfo,
  encodeLearnerInfo,
} from '@quorate/protocol/peer/learner-records'
import { type Notification, PeerState } from '@quorate/protocol/peer/notification'
import { PacketType, writeQuorumPacket } from '@quorate/protocol/peer/quorum-packet'
import { QuorumPacketSplitter } from '@quorate/protocol/peer/quorum-packet-splitter'
import { isWellFormedTxn } from '@quorate/protocol/txn/txn-structure'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { listenDuring } from '../../../simulator/src/probes/listening.ts'
import { Leader } from '../../src/zab/leader/leader.ts'
import { Learner } from '../../src/zab/learner/learner.ts'
import { MasterRotation } from '../../src/zab/learner/master-rotation.ts'
import { LogSync } from '../../src/parts/log/log-sync.ts'
import { ProposalWindow } from '../../src/parts/log/proposal-window.ts'
import type { RoleEnd } from '../../src/parts/role-life.ts'
import { RivalGate } from '../../src/parts/peers/rival-gate.ts'
import { GrantGate } from '../../src/parts/peers/grant-gate.ts'
import type { RoleParts } from '../../src/zab/role-parts.ts'
import { PacketTrace } from '../transcripts/packet-trace.ts'
import { type MemoryDisk, MemoryLedger } from '../world/memory-ledger.ts'
import { membershipOf, MemoryMemberships } from '../world/memberships.ts'
import { VirtualTime } from '../world/virtual-time.ts'
import { FakeLink } from '../world/fake-link.ts'
import { diskAt11, txnOf, z11, z20 } from '../world/transactions.ts'

export interface RoleFixtureOptions {
  readonly disk?: Partial<MemoryDisk>
  readonly options?: Partial<ZabOptions>
  readonly voters?: readonly number[]
  readonly observers?: readonly number[]
  /** Without it, the server is like Apache ZooKeeper, which cannot enforce grants. */
  readonly enforcesGrants?: () => boolean
  readonly failedFetchCount?: number
}

/** Runs an event with the assertions that only the simulator checks. */
const checked = (run: () => void): void => listenDuring(() => {}, run)

/** The peer's end of a connection with the role. */
export class ScriptedPeer extends FakeLink {
  /** What the role has sent. */
  readonly packets: string[] = []
  readonly #trace = new PacketTrace(() => true)

  override write(bytes: Uint8Array, start: number, end: number): boolean {
    this.packets.push(...this.#trace.take(bytes.slice(start, end)))
    return super.write(bytes, start, end)
  }

  /** The packets of this type that the role has sent, heartbeats included. It must have sent no snapshot. */
  sent(wanted: number): { zxid: Zxid; data: Uint8Array }[] {
    const found: { zxid: Zxid; data: Uint8Array }[] = []
    const all = Buffer.concat(this.written)
    new QuorumPacketSplitter().push(all, 0, all.length, (type, zxid, bytes, start, end) => {
      if (type === wanted) found.push({ zxid, data: bytes.subarray(start, end) })
      return true
    })
    return found
  }

  hangUp(): void {
    this.isClosed = true
    this.listener?.closed('the peer has closed it')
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
    checked(() => this.listener?.received(bytes, 0, bytes.length))
  }
}

export class RoleFixture extends VirtualTime {
  readonly ledger: MemoryLedger
  readonly memberships: MemoryMemberships
  /** The calls to the host and to the election's transport that have no field of their own. */
  readonly calls: string[] = []
  /** What the engine has sent on the election port. */
  readonly notifications: (Notification & { readonly to: number })[] = []
  /** What has happened to the snapshots that the role sends. */
  readonly images: ('opened' | 'closed')[] = []
  engine!: ZabEngine
  readonly #accepted: ScriptedPeer[] = []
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
    this.memberships = new MemoryMemberships(membershipOf({ voters: [1, 2, 3], ...fixture }))
    this.ledger = new MemoryLedger((what, run) => this.operations.push({ what, run }))
    this.ledger.plant(fixture.disk ?? {})
    const openImage = this.ledger.openImage.bind(this.ledger)
    this.ledger.openImage = (ready) =>
      openImage((image) => {
        this.images.push('opened')
        const close = (): void => {
          this.images.push('closed')
          image.close()
        }
        ready({ ...image, close })
      })
    const options: ZabOptions = { ...zabDefaults, tickTimeMs: 200, serverId: 1, ...fixture.options }
    this.window = new ProposalWindow(options.commitLogCount)
    this.window.reset(this.ledger.recent, this.ledger.lastZxid)
    this.logSync = new LogSync(this.ledger, this, () => this.window.lastDelivered)
    const deliver = (proposal: Proposal): void => {
      this.ledger.apply(proposal)
      this.delivered.push(proposal.zxid)
    }
    const ports = this.#ports(deliver)
    Object.assign(ports.host, { enforcesGrants: fixture.enforcesGrants })
    this.#parts = {
      options,
      window: this.window,
      logSync: this.logSync,
      epochHeard: 0,
      failedFetchCount: fixture.failedFetchCount ?? 0,
      ended: (end) => {
        assert.equal(this.end, undefined, 'a role ends once')
        this.end = end
        this.#role?.end(() => {})
        for (const peer of [...this.peers, ...this.#accepted]) assert.ok(peer.isClosed)
      },
      established: () => {},
      servedBy: (_epoch, peerId) => new Set([peerId]),
      activated: () => this.calls.push('activated'),
      ports,
      grants: new GrantGate(ports, this.window),
      rivals: new RivalGate(options, ports, ports.ledger),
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

  get ports(): RoleParts['ports'] {
    return this.#parts.ports
  }

  get role(): Leader | Learner {
    return this.#role!
  }

  startEngine(): this {
    this.engine = new ZabEngine(this.#parts.options, this.#parts.ports)
    this.engine.start()
    return this
  }

  /** The engine receives a notification: by default, the sender's vote for itself with the engine's own ledger and round. */
  notify(from: number, fields: Partial<Notification> = {}): void {
    const { lastZxid: zxid, currentEpoch: peerEpoch } = this.ledger
    const own = { ...this.notifications.at(-1)!, zxid, peerEpoch, capabilities: 0 }
    this.engine.notificationReceived(from, {
      ...own,
      state: PeerState.looking,
      leader: from,
      ...fields,
    })
    this.endTurn()
  }

  lead(): Leader {
    const leader = new Leader(this.#parts)
    this.#role = leader
    leader.start()
    this.endTurn()
    return leader
  }

  /** A learner connects to the leader. */
  connect(leader: Leader | ZabEngine): ScriptedPeer {
    const peer = new ScriptedPeer()
    this.#accepted.push(peer)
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
    this.#accepted.push(peer)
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
      checked(() => this.#role?.turnEnded())
      this.engine?.turnEnded()
    }
  }

  /** Completes the oldest operation of the disk. @returns what it was */
  complete(): string {
    const operation = this.operations.shift()
    if (operation === undefined) throw new Error('no operation of the disk is in flight')
    checked(() => operation.run())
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
      checked(run)
      this.endTurn()
    })
  }

  #ports(deliver: (proposal: Proposal) => void): RoleParts['ports'] {
    return {
      clock: this,
      isWellFormed: isWellFormedTxn,
      ledger: this.ledger,
      memberships: this.memberships,
      election: {
        hasDelivered: true,
        send: (to, notification) => this.notifications.push({ ...notification, to }),
        connectAll: () => {},
        restart: () => this.calls.push('restart'),
      },
      host: {
        backlogBytesMax: undefined,
        logRoomBytes: Infinity,
        enforcesGrants: undefined,
        leadingStarted: (term) => {
          this.isServing = true
          this.term = term
          return {
            deliver,
            requestForwarded: () => this.calls.push('requestForwarded'),
            syncAsked: () => {},
            revalidationAsked: () => {},
            sessionTouched: () => {},
            learnerLeft: () => this.calls.push('learnerLeft'),
          }
        },
        learningStarted: (term) => {
          this.isServing = true
          this.learnerTerm = term
          return {
            deliver,
            syncAnswered: () => this.calls.push('syncAnswered'),
            revalidated: () => {},
            sessionMoved: (session) => this.moved.push(session),
            takeTouches: () => {},
          }
        },
        termEnded: () => this.calls.push('termEnded'),
        membershipChanged: () => this.calls.push('membershipChanged'),
        leaderUnreachable: () => this.calls.push('leaderUnreachable'),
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

/** Plays a leader whose ledger ends at 1:1 like the learner's, from the accepted epoch 2 until the learner serves. */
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

/** The stream of a SNAP with these transactions, in the format of `MemoryLedger`. */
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
  readonly isObserver?: boolean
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
  peer.send(
    learner.isObserver ? PacketType.observerInfo : PacketType.followerInfo,
    learner.epoch * 2 ** 32,
    info,
  )
  fixture.endTurn()
}

/** As a follower: FOLLOWERINFO, and ACKEPOCH once the leader has its epoch. */
export function follow(
  fixture: RoleFixture,
  leader: Leader | ZabEngine,
  learner: ScriptedLearner,
): ScriptedPeer {
  const peer = fixture.connect(leader)
  introduce(fixture, peer, learner)
  fixture.completeAll()
  peer.send(PacketType.ackEpoch, learner.lastZxid, encodeAckEpoch(learner.epoch))
  fixture.completeAll()
  return peer
}

/** A learner that has 1:1 joins the leader of epoch 2, and acknowledges NEWLEADER. */
export function join(
  fixture: RoleFixture,
  leader: Leader | ZabEngine,
  id: number,
  learner: Partial<ScriptedLearner> = {},
): ScriptedPeer {
  const peer = follow(fixture, leader, { id, lastZxid: z11, epoch: 1, ...learner })
  peer.send(PacketType.ack, z20)
  fixture.completeAll()
  return peer
}
