/** One server of a `MemoryEnsemble`: an engine, its ledger in memory, and a replica that only records the engine's calls. */
import { createEngine } from '../../src/create-engine.ts'
import { engineDefaults } from '../../src/engine/engine-options.ts'
import type { EngineReport, EnginePorts } from '../../src/engine/engine-ports.ts'
import type { Engine, EngineName } from '../../src/engine/engine.ts'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '../../src/engine/peer-link.ts'
import type {
  ConsensusHost,
  LeaderHost,
  LeaderTerm,
  LearnerHost,
  LearnerTerm,
  Proposal,
  ReconfigurationRequest,
  Term,
} from '../../src/engine/terms.ts'
import type { Membership } from '../../src/quorum/membership.ts'
import { ZabEngine } from '../../src/zab/zab-engine.ts'
import { zabDefaults, type ZabOptions } from '../../src/zab/zab-ports.ts'
import type { Notification } from '@quorate/protocol/peer/notification'
import { isWellFormedTxn } from '@quorate/protocol/txn/txn-structure'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { MemoryLedger } from './memory-ledger.ts'
import { MemoryLink } from './memory-link.ts'
import type { MemoryEnsemble } from './memory-ensemble.ts'
import { reconfigTxn, textTransaction } from './transactions.ts'
import { MemoryNode } from './memory-network.ts'

interface Operation {
  readonly what: string
  readonly run: () => void
}

export class MemoryServer extends MemoryNode implements ConsensusHost {
  readonly ledger: MemoryLedger
  /** Takes the place of the recording replica. */
  replica:
    | Pick<ConsensusHost, 'leadingStarted' | 'learningStarted' | 'termEnded' | 'membershipChanged'>
    | undefined
  term: Term | undefined
  /** Without it, the server is like Apache ZooKeeper, which cannot enforce grants. */
  enforcesGrants: (() => boolean) | undefined
  backlogBytesMax: number | undefined
  logRoomBytes: number = Infinity
  /** What was delivered in terms since the last start. */
  delivered: Proposal[] = []
  engine: ZabEngine | undefined
  /** In place of {@link engine}, in a world that names its engine. */
  member: Engine | undefined
  /** Overrides the world's engine for this server. */
  consensus: EngineName | undefined
  /** Changes of the options for the next start. */
  overrides: Partial<ZabOptions> = {}
  /** What the engine passed when the last term ended. */
  contactMs: number | undefined
  leaderUnreachableCount = 0
  /** If set, disk operations wait for {@link completeNext}. */
  isDiskHeld = false
  /** Added to each disk operation. */
  slowDiskMs = 0
  isTurnEndDue = false
  readonly #world: MemoryEnsemble
  readonly #options: ZabOptions
  readonly #links = new Set<MemoryLink>()
  #operations: Operation[] = []
  #touched: { readonly session: bigint; readonly timeoutMs: number }[] = []

  constructor(
    world: MemoryEnsemble,
    id: number,
    membership: Membership,
    options: Partial<ZabOptions>,
  ) {
    super(world, id, membership)
    this.#world = world
    this.#options = { ...zabDefaults, tickTimeMs: 200, serverId: id, ...options }
    this.ledger = new world.Ledger((what, run) => this.#later({ what, run }))
  }

  start(): void {
    this.isUp = true
    const consensus = this.consensus ?? this.#world.consensus
    if (consensus !== undefined) return this.#startMember(consensus)
    this.engine = new ZabEngine(this.#options, {
      clock: this,
      ledger: this.ledger,
      memberships: this,
      election: {
        hasDelivered: true,
        send: (to, notification) => this.#notify(to, notification),
        connectAll: () => {},
        restart: () => {},
      },
      host: this,
      isWellFormed: isWellFormedTxn,
      dial: (serverId, listener) => this.dial('quorum', serverId, listener, []),
      dialMaster: (serverId, listener) =>
        this.#dial(serverId, listener, ({ engine }, link) => engine!.acceptObserver(link)),
      report: (report) => this.#report(report),
    })
    this.engine.start()
  }

  override crash(): void {
    super.crash()
    this.term = undefined
    this.engine = undefined
    this.member = undefined
    this.isTurnEndDue = false
    this.#operations = []
    this.#touched = []
    for (const link of this.#links) link.abandon()
    this.delivered = []
    this.ledger.crash()
  }

  // What a replica does.

  /** Proposes a transaction; this server leads. */
  submit(text: string): number {
    const term = this.#leaderTerm
    const zxid = term.nextZxid()
    term.submit({ zxid, bytes: textTransaction(zxid, text) })
    return zxid
  }

  /**
   * Proposes another membership; this server leads.
   * @returns the zxid, or the error that the request is answered with, which is negative
   */
  reconfigure(request: Partial<ReconfigurationRequest>): number {
    const term = this.#leaderTerm
    const zxid = term.nextZxid()
    const text = term.planReconfiguration({
      joining: undefined,
      leaving: undefined,
      newMembers: undefined,
      currentVersion: -1,
      ...request,
      newVersion: zxid,
    })
    if (typeof text === 'number') return text
    term.submit({ zxid, bytes: reconfigTxn(zxid, text) }, text)
    return zxid
  }

  /** Records activity of a session on this learner. */
  touch(session: bigint, timeoutMs: number): void {
    this.#touched.push({ session, timeoutMs })
  }

  leadingStarted(term: LeaderTerm): LeaderHost {
    this.#termStarted(term)
    return this.#applying(this.replica?.leadingStarted(term) ?? this.#leaderHost(term))
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    this.#termStarted(term)
    return this.#applying(this.replica?.learningStarted(term) ?? this.#learnerHost())
  }

  #leaderHost(term: LeaderTerm): LeaderHost {
    return {
      deliver() {},
      requestForwarded: ({ serverId }, { type, body }) =>
        this.#trace(`request of type ${type} by server ${serverId}, ${body.length} bytes`),
      syncAsked: (learner) => {
        this.#trace(`sync asked by server ${learner.serverId}`)
        term.confirmLeadership(() => term.answerSync(learner))
      },
      revalidationAsked: (learner, session, timeoutMs) => {
        this.#trace(`session ${session} (${timeoutMs} ms) came to server ${learner.serverId}`)
        term.answerRevalidation(learner, session, true)
      },
      sessionTouched: ({ serverId }, session, timeoutMs) =>
        this.#trace(`session ${session} (${timeoutMs} ms) heard of by server ${serverId}`),
      learnerLeft: ({ serverId }) => this.#trace(`server ${serverId} left`),
    }
  }

  #learnerHost(): LearnerHost {
    return {
      deliver() {},
      syncAnswered: () => this.#trace('sync answered'),
      revalidated: (session, isValid) =>
        this.#trace(`session ${session} is ${isValid ? 'valid' : 'invalid'}`),
      sessionMoved: (session) => this.#trace(`session ${session} is elsewhere`),
      takeTouches: (touch) => {
        for (const { session, timeoutMs } of this.#touched) touch(session as SessionId, timeoutMs)
        this.#touched = []
      },
    }
  }

  termEnded(reason: string, contactMs?: number): void {
    this.term = undefined
    this.contactMs = contactMs
    this.replica?.termEnded(reason, contactMs)
    this.#world.observer.termEnded?.(this.id, reason)
  }

  leaderUnreachable(): void {
    this.leaderUnreachableCount++
  }

  membershipChanged(text: string): void {
    this.#world.observer.membershipChanged?.(this.id, text)
  }

  requestTurnEnd(): void {
    if (this.isTurnEndDue) return
    this.isTurnEndDue = true
    this.after(0, () => {
      this.isTurnEndDue = false
      this.engine?.turnEnded()
      this.member?.turnEnded()
    })
  }

  // Links and disk.

  dial: EnginePorts['dial'] = (port, serverId, listener) => {
    const failure = this.#world.firewall(this.id, serverId, port)
    if (failure === 'refuses') return this.#failDial(1, listener, 'refused')
    if (failure === 'drops') return this.#failDial(5_000, listener, 'timed out')
    return this.#dial(serverId, listener, ({ engine, member }, link) => {
      if (failure === undefined) return engine?.accept(link) ?? member!.accept(port, link)
      if (failure === 'closes') link.close()
      return { received() {}, drained() {}, closed() {} }
    })
  }

  breakLinks(peer: number): void {
    for (const link of this.#links) if (link.peerId === peer) link.break()
  }

  releaseLinks(peer: number): void {
    for (const link of this.#links) if (link.peerId === peer) link.release()
  }

  newestLinkTo(peer: number): MemoryLink {
    return [...this.#links].findLast((link) => link.peerId === peer)!
  }

  linkOver(link: MemoryLink): void {
    this.#links.delete(link)
  }

  /** Operations of the disk that wait for {@link completeNext}. */
  get waitingOperations(): readonly string[] {
    return this.#operations.map(({ what }) => what)
  }

  /** Completes the oldest operation of a disk that is held; false when there is none. */
  completeNext(): boolean {
    const operation = this.#operations.shift()
    if (operation !== undefined) this.#complete(operation)
    return operation !== undefined
  }

  releaseDisk(): void {
    this.isDiskHeld = false
    while (this.completeNext());
  }

  #startMember(consensus: EngineName): void {
    const { id, ledger } = this
    const world = this.#world
    this.member = createEngine(
      consensus,
      { ...engineDefaults, ...this.#options, ...this.overrides },
      {
        clock: this,
        log: ledger,
        snapshots: ledger,
        hardState: ledger,
        memberships: this,
        host: this,
        dial: this.dial,
        report: (report) => this.#report(report),
        random: () => world.random(id),
        isWellFormed: isWellFormedTxn,
      },
    )
    this.member.start()
  }

  #later(operation: Operation): void {
    if (this.isDiskHeld) this.#operations.push(operation)
    else
      this.after(this.#world.diskDelayMs() + this.slowDiskMs, () => {
        if (this.isDiskHeld) this.#operations.push(operation)
        else this.#complete(operation)
      })
  }

  #complete({ what, run }: Operation): void {
    this.#world.observer.completed?.(this.id, what)
    run()
  }

  get #leaderTerm(): LeaderTerm {
    if (this.term?.role !== 'leading') throw new Error(`server ${this.id} does not lead`)
    return this.term
  }

  #trace(what: string): void {
    this.#world.observer.hostCalled?.(this.id, what)
  }

  #termStarted(term: Term): void {
    this.term = term
    this.#world.observer.termStarted?.(this.id, term)
  }

  /** Applies each delivered transaction to the ledger before the host sees it. */
  #applying<Host extends LeaderHost | LearnerHost>(host: Host): Host {
    const deliver = ({ zxid, bytes }: Proposal): void => {
      const proposal = { zxid, bytes: bytes.slice() }
      this.ledger.apply(proposal)
      this.delivered.push(proposal)
      this.#world.observer.delivered?.(this.id, proposal)
      host.deliver(proposal)
    }
    return { ...host, deliver }
  }

  #report(report: EngineReport): void {
    this.#world.reports.push({ ...report, serverId: this.id })
    this.#world.observer.reported?.(this.id, report)
  }

  #notify(to: number, notification: Notification): void {
    this.#world.after(this.#world.delayMs(), () => {
      const target = this.#world.serverById.get(to)
      if (!this.isUp || this.#world.isCut(this.id, to)) return
      if (target?.engine === undefined) this.engine?.voterUnreachable(to)
      else target.engine.notificationReceived(this.id, notification)
    })
  }

  #failDial(delayMs: number, listener: DialListener, reason: string): Dialling {
    const sinceMs = this.nowMs
    const timer = this.after(delayMs, () => listener.failed(reason))
    const unansweredMs = () => (this.nowMs - sinceMs < delayMs ? this.nowMs - sinceMs : Infinity)
    return { cancel: () => timer.cancel(), unansweredMs }
  }

  #dial(
    serverId: number,
    listener: DialListener,
    accept: (target: MemoryServer, link: PeerLink) => PeerLinkListener,
  ): Dialling {
    return this.after(this.#world.delayMs(), () => {
      const target = this.#world.serverById.get(serverId)
      if (target?.isUp !== true || this.#world.isCut(this.id, serverId))
        return listener.failed('the connection was refused')
      const connection = ++this.#world.connectionCount
      const near = new MemoryLink(this.#world, this, serverId, connection)
      const far = new MemoryLink(this.#world, target, this.id, connection)
      near.far = far
      far.far = near
      this.#links.add(near)
      target.#links.add(far)
      far.listener = accept(target, far)
      near.listener = listener.opened(near)
    })
  }
}
