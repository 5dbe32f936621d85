/**
 * A leader and its learners without a consensus engine, for tests of the roles. Messages between two servers keep their order, and a
 * test can hold back messages, commits and leadership confirmations.
 */
import assert from 'node:assert/strict'
import type {
  ForwardedRequest,
  LeaderTerm,
  Learner,
  LearnerTerm,
  Proposal,
  ReconfigurationRequest,
} from '@quorate/consensus/engine/terms'
import { receiptSession } from '@quorate/consensus/parts/liveness/touch-reports'
import type { ConnectRequest } from '@quorate/protocol/client/connect-records'
import { makeZxid, type SessionId, sessionPassword, type Zxid } from '@quorate/protocol/txn/zxid'
import { setProbeListener } from '@quorate/protocol/platform/code-probes'
import type { ReplicaReport } from '../../src/driver-port.ts'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import type { Tree } from '@quorate/tree/tree'
import { lend } from '../../../simulator/src/network/lend.ts'
import { freshTree } from '../../../tree/test/tree-fixture.ts'
import { ClientService, type ServicePorts } from '../../src/client-service.ts'
import { ReplicaStats } from '../../src/monitoring/replica-stats.ts'
import type { Authority, AuthorityParts } from '../../src/roles/authority.ts'
import { LeaderAuthority } from '../../src/roles/leader-authority.ts'
import { LearnerAuthority } from '../../src/roles/learner-authority.ts'
import { ReadOnlyAuthority } from '../../src/roles/read-only-authority.ts'
import { SessionIds } from '../../src/sessions/session-ids.ts'
import { type ClientWorld, TestClient, testOptions } from '../replica-fixture.ts'

/** One server: its tree outlives its terms. */
export class TestServer implements ClientWorld, ServicePorts, Learner {
  readonly serverId: number
  readonly needsOrderedRevalidations: boolean = false
  readonly changeJournal = undefined
  readonly tree: Tree = freshTree()
  readonly closed: TestClient[] = []
  readonly reports: ReplicaReport[] = []
  readonly sessionIds: SessionIds
  readonly stats = new ReplicaStats()
  readonly world: EnginelessEnsemble
  appliedBytes = 0
  service!: ClientService
  leader: LeaderAuthority | undefined
  learner: LearnerAuthority | undefined
  /** Messages in flight from and to the leader. */
  fromLeader: (() => void)[] = []
  toLeader: (() => void)[] = []
  isTurnEndWanted = false
  /** An engine sends proposals and requests only at the end of an event-loop iteration. */
  hasUnsent = false
  /** If false, messages to the leader are held. */
  isHeard = true
  /** Whether it holds its connections between two terms. */
  isSuspended = false
  #timers: { readonly atMs: number; readonly run: () => void }[] = []

  constructor(world: EnginelessEnsemble, serverId: number) {
    this.world = world
    this.serverId = serverId
    this.sessionIds = new SessionIds({ serverId, wallMs: world.wallMs })
  }

  client(): TestClient {
    const client = new TestClient(this, '127.0.0.1')
    client.connection = this.service.connected(client)
    return client
  }

  /** A client with a session. */
  connectedClient(options: Partial<ConnectRequest> = {}): TestClient {
    const client = this.client()
    const { timeOut } = client.connect(options)
    if (timeOut === 0) throw new Error('the session was refused')
    return client
  }

  /** Sends the handshake of another connection of the client's session. */
  reconnect(
    { connection: { sessionId } }: TestClient,
    options: Partial<ConnectRequest> = {},
  ): TestClient {
    const client = this.client()
    client.sendConnect({ sessionId, passwd: sessionPassword(sessionId), ...options })
    return client
  }

  receive(client: TestClient, bytes: Uint8Array): void {
    lend(bytes, (lent) => this.service.timestampInput(client.connection, lent, 0, lent.length))
    this.world.settle()
  }

  drained(client: TestClient): void {
    this.service.drained(client.connection)
    this.world.settle()
  }

  deliver(proposal: Proposal): void {
    if (proposal.zxid <= this.tree.lastZxid) return
    if (this.isSuspended) this.tree.apply(proposal.bytes, 0, proposal.bytes.length)
    else this.service.authority.deliver(proposal)
    this.service.applied(proposal)
    this.isTurnEndWanted = true
  }

  requestTurnEnd(): void {
    this.isTurnEndWanted = true
  }

  after(delayMs: number, run: () => void): void {
    this.#timers.push({ atMs: this.world.nowMs + delayMs, run })
  }

  /** Runs the earliest timer that is due. @returns whether there was one */
  runTimer(): boolean {
    this.#timers.sort((a, b) => a.atMs - b.atMs)
    const next = this.#timers.at(0)
    if (next === undefined || next.atMs > this.world.nowMs) return false
    this.#timers.shift()
    next.run()
    return true
  }

  txnApplied(lengthBytes: number): void {
    this.appliedBytes += lengthBytes
  }

  reconfigAnswered(): void {}

  barrier(): boolean {
    return false
  }

  failed(error: Error): void {
    throw error
  }

  report(report: ReplicaReport): void {
    this.reports.push(report)
  }

  /** Ends the server's role, and drops its messages in flight. */
  stop(): void {
    this.service?.stop()
    this.#timers = []
    this.closed.length = 0
    this.#leaveRole(false)
  }

  /** Like {@link stop}, but it holds its connections. */
  suspend(contactMs = this.world.nowMs): void {
    this.service.suspend(contactMs)
    this.#leaveRole(true)
  }

  #leaveRole(isSuspended: boolean): void {
    this.isSuspended = isSuspended
    this.leader = this.learner = undefined
    this.fromLeader = []
    this.toLeader = []
  }

  /** @returns whether there was anything to do */
  endTurn(): boolean {
    if (!this.isTurnEndWanted && this.closed.length === 0) return false
    this.isTurnEndWanted = false
    this.service.hold.resumeLoaded()
    for (const { connection } of this.closed.splice(0))
      if (this.service.has(connection)) this.service.disconnected(connection)
    if (!this.isSuspended) this.service.turnEnded()
    this.hasUnsent = false
    return true
  }
}

class TestLeaderTerm implements LeaderTerm {
  readonly role = 'leading'
  readonly epoch: number
  lastZxid: Zxid
  offeredZxid = -1
  /** The followers that have committed early. */
  earlyBits = 0
  /** Submitted and not yet delivered. */
  readonly outstanding: Proposal[] = []
  readonly confirmations: { readonly after: Zxid; readonly confirmed: () => void }[] = []
  readonly #world: EnginelessEnsemble

  constructor(world: EnginelessEnsemble, epoch: number) {
    this.#world = world
    this.epoch = epoch
    this.lastZxid = makeZxid(epoch, 0)
  }

  nextZxid(): Zxid {
    return this.lastZxid + 1
  }

  submit({ zxid, bytes }: Proposal, membership?: string): void {
    if (zxid !== this.nextZxid()) throw new Error(`${zxid} was submitted after ${this.lastZxid}`)
    this.lastZxid = zxid
    this.#world.leading.hasUnsent = true
    this.outstanding.push({ zxid, bytes: bytes.slice() })
    if (membership !== undefined) this.#world.memberships.push(membership)
  }

  turnEnded(): void {}

  confirmLeadership(confirmed: () => void): void {
    this.confirmations.push({ after: this.lastZxid, confirmed })
    this.#world.leading.requestTurnEnd()
  }

  confirmQuorum(confirmed: () => void): void {
    this.confirmations.push({ after: 0, confirmed })
  }

  catchUp(confirmed: () => void, learnerBits = -1): void {
    if ((learnerBits & this.earlyBits) === 0) confirmed()
    else this.confirmations.push({ after: this.offeredZxid, confirmed })
  }

  shareBacklog(isBehind: boolean): boolean {
    return isBehind
  }

  answerSync(learner: Learner): void {
    const server = learner as TestServer
    server.fromLeader.push(() => server.learner!.syncAnswered())
  }

  answerRevalidation(learner: Learner, session: SessionId, isValid: boolean): void {
    const server = learner as TestServer
    server.fromLeader.push(() => server.learner!.revalidated(session, isValid))
  }

  planReconfiguration(request: ReconfigurationRequest): string | number {
    return this.#world.plan(request)
  }
}

/** Which extensions the leader, or the observer master, lacks. */
interface ApachePeers {
  readonly isLeaderApache?: boolean
  readonly isMasterApache?: boolean
  readonly isLeaderBefore35?: boolean
}

function learnerTerm(server: TestServer, epoch: number, peers: ApachePeers): LearnerTerm {
  const { world } = server
  const send = (message: (leader: LeaderAuthority) => void): void =>
    void server.toLeader.push(() => message(world.leading.leader!))
  return {
    role: 'following',
    epoch,
    leaderId: 1,
    hasConfirmedSync: peers.isLeaderApache !== true,
    hasExpiryGrace: peers.isLeaderApache !== true,
    fencesMoves: peers.isMasterApache !== true,
    isLeaderBefore35: peers.isLeaderBefore35 === true,
    hasChangedMaster: false,
    hasKeeperWrites: false,
    hasLongMultis: false,
    shareBacklog: () => false,
    turnEnded() {},
    forward(request) {
      const copy = { ...request, body: request.body.slice() }
      world.forwarded.push(copy)
      server.hasUnsent = true
      send((leader) => leader.requestForwarded(server, copy))
    },
    sync: () => send((leader) => leader.syncAsked(server)),
    revalidate: (session, timeoutMs) => {
      server.hasUnsent ||= session !== receiptSession
      send((leader) => leader.revalidationAsked(server, session, timeoutMs))
    },
    reportTouches() {
      server.learner!.takeTouches((id, timeoutMs) =>
        send((leader) => leader.sessionTouched(server, id, timeoutMs)),
      )
      this.revalidate(receiptSession, 0)
    },
  }
}

export class EnginelessEnsemble {
  nowMs = 1_000_000
  wallMs = 1_700_000_000_000
  /** If false, submitted transactions are not committed. */
  isCommitting = true
  /** If false, messages from the leader are held. */
  isLeaderHeard = true
  /** If false, no quorum answers the leader: confirmations of its leadership and of sessions are held. */
  isConfirming = true
  /** If true, the assertions of the simulator are on. */
  arePeersCorrect = true
  plan: (request: ReconfigurationRequest) => string | number = () => -13
  readonly memberships: string[] = []
  readonly committed: Uint8Array[] = []
  readonly forwarded: ForwardedRequest[] = []
  readonly servers: readonly TestServer[]
  leading!: TestServer
  readonly #options: Partial<ReplicaOptions> & ApachePeers
  #term!: TestLeaderTerm
  #epoch = 0
  #isSettling = false

  constructor(options: Partial<ReplicaOptions> & ApachePeers = {}, count = 3) {
    this.#options = options
    this.servers = Array.from({ length: count }, (_, i) => new TestServer(this, i + 1))
    this.elect(this.servers[0])
  }

  /** Starts a term with this leader. All servers must have applied everything that was committed. */
  elect(leader: TestServer): void {
    for (const server of this.servers) if (!server.isSuspended) server.stop()
    this.leading = leader
    this.#term = new TestLeaderTerm(this, ++this.#epoch)
    for (const server of this.servers) {
      if (server === leader) {
        const role = { term: this.#term, isStandalone: false }
        server.leader = this.#serve(
          server,
          (parts) => new LeaderAuthority({ ...parts, ...role, unsaved: { refusesWrites: false } }),
        )
      } else {
        const term = learnerTerm(server, this.#epoch, this.#options)
        server.learner = this.#serve(server, (parts) => new LearnerAuthority({ ...parts, term }))
      }
    }
    leader.leader!.expireOrphans()
    for (const server of this.servers) server.service.hold.resume()
    this.settle()
  }

  /** Ends the term. All servers hold their connections, and then apply this many of the uncommitted proposals. */
  suspend(inheritedCount = Infinity): void {
    for (const server of this.servers) if (!server.isSuspended) server.suspend()
    this.#term.confirmations.length = 0
    for (const proposal of this.#term.outstanding.splice(0).slice(0, inheritedCount))
      for (const server of this.servers) server.deliver(proposal)
    this.isCommitting = this.isConfirming = true
  }

  /** A suspended learner follows the same leader again. */
  rejoin(server: TestServer, changes: Partial<LearnerTerm> = {}): void {
    const term = { ...learnerTerm(server, this.#epoch, this.#options), ...changes }
    server.learner = this.#serve(server, (parts) => new LearnerAuthority({ ...parts, term }))
    server.service.hold.resume()
    this.settle()
  }

  /** Partitions the server from all others, which makes it read-only. */
  isolate(server: TestServer): void {
    server.stop()
    this.#serve(server, (parts) => new ReadOnlyAuthority(parts))
  }

  advance(ms: number, ticks = 1): void {
    for (let i = 0; i < ticks; i++) {
      this.nowMs += ms
      this.wallMs += ms
      for (const server of this.servers) {
        server.service.advanceClock(this.nowMs, this.wallMs)
        if (!server.isSuspended) this.#checked(() => server.service.ticked())
      }
      this.settle()
    }
  }

  /** The leader pings, and the learners report their active sessions. */
  ping(): Map<SessionId, number> {
    const touches = new Map<SessionId, number>()
    for (const server of this.servers)
      server.learner?.takeTouches((id, timeoutMs) => {
        touches.set(id, timeoutMs)
        this.leading.leader!.sessionTouched(server, id, timeoutMs)
      })
    return touches
  }

  /** Lets everything happen that can happen now. Timers run after the messages that have arrived. */
  settle(): void {
    if (this.#isSettling) return
    this.#isSettling = true
    this.#checked(() => {
      while (this.#step() || this.servers.some((server) => server.runTimer()));
    })
    this.#isSettling = false
    assert.ok(!this.servers.some((it) => it.hasUnsent), 'no end of the iteration was requested')
  }

  /** Commits only what has been submitted so far, while `isCommitting` is false. */
  commitOnce(): void {
    this.#commit()
    this.settle()
  }

  /** The follower applies what has been submitted, before the leader does. */
  commitEarly(follower: TestServer): void {
    this.#term.offeredZxid = this.#term.lastZxid
    this.#term.earlyBits |= 1 << follower.serverId
    for (const proposal of this.#term.outstanding)
      follower.fromLeader.push(() => follower.deliver(proposal))
    this.settle()
  }

  #checked(run: () => void): void {
    const previous = setProbeListener(this.arePeersCorrect ? () => {} : undefined)
    try {
      run()
    } finally {
      setProbeListener(previous)
    }
  }

  #step(): boolean {
    let isBusy = false
    for (const server of this.servers) if (server.endTurn()) isBusy = true
    for (const server of this.servers) {
      if (!server.isHeard) continue
      for (const message of server.toLeader.splice(0)) {
        isBusy = true
        message()
      }
    }
    if (this.isCommitting) isBusy = this.#commit() || isBusy
    if (this.isConfirming) isBusy = this.#confirm() || isBusy
    if (!this.isLeaderHeard) return isBusy
    for (const server of this.servers) {
      for (const message of server.fromLeader.splice(0)) {
        isBusy = true
        message()
      }
    }
    return isBusy
  }

  #commit(): boolean {
    const delivered = this.#term.outstanding.splice(0)
    for (const proposal of delivered) {
      this.leading.deliver(proposal)
      this.committed.push(proposal.bytes)
      for (const server of this.servers)
        if (server.learner !== undefined || server.isSuspended)
          server.fromLeader.push(() => server.deliver(proposal))
    }
    return delivered.length > 0
  }

  #confirm(): boolean {
    const { confirmations } = this.#term
    const due = confirmations.filter(
      ({ after }) => after <= this.leading.tree.lastZxid || after === makeZxid(this.#epoch, 0),
    )
    for (const one of due) {
      confirmations.splice(confirmations.indexOf(one), 1)
      one.confirmed()
    }
    return due.length > 0
  }

  #serve<A extends Authority>(server: TestServer, create: (parts: AuthorityParts) => A): A {
    const { serverId, tree, sessionIds, stats } = server
    const options = { ...testOptions, serverId, ...this.#options }
    if (!server.isSuspended)
      server.service = new ClientService({
        options,
        tree,
        ports: server,
        stats,
        now: { monotonicMs: this.nowMs, wallMs: this.wallMs },
        canHold: true,
      })
    server.isSuspended = false
    return server.service.serve((host, order) => create({ host, order, tree, options, sessionIds }))
  }
}
