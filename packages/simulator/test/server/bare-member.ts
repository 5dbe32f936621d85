/** A member without a replica: engine, election and history only. A leader submits something at every tick. */
import {
  type ConsensusHost,
  createEngine,
  type Engine,
  type EngineOptions,
  type EngineState,
  type LeaderHost,
  type LeaderTerm,
  type LearnerHost,
  type LearnerTerm,
  type PeerLink,
  type PeerLinkListener,
  type Proposal,
  zabDefaults,
} from '@quorate/consensus'
import { encode, OpCode, purePlatform, type SessionId, txn, type Zxid } from '@quorate/protocol'
import { DiskHistory, DisklessHistory, type MemberDriver } from '@quorate/replica'
import type { Tree } from '@quorate/tree'
import type { Member } from '../../src/server/simulated-member-driver.ts'
import { peerDriverOf } from '@quorate/replica/internal'

const submittedPerTick = 5

export class BareMember implements Member, ConsensusHost {
  readonly #driver: MemberDriver
  readonly #serverId: number
  readonly #history: DiskHistory | DisklessHistory
  #engine: Engine | undefined
  #leading: LeaderTerm | undefined
  #submitted = 0

  constructor(
    driver: MemberDriver,
    { serverId, isDiskless }: Pick<EngineOptions, 'serverId' | 'isDiskless'>,
  ) {
    this.#driver = driver
    this.#serverId = serverId
    this.#history = new (isDiskless ? DisklessHistory : DiskHistory)({
      membershipWrites: driver.membershipWrites,
      disk: driver.disk,
      dataDirectory: driver.dataDirectory,
      logDirectory: driver.logDirectory,
      treeOptions: { platform: purePlatform, extendedTypesEnabled: true },
      platform: purePlatform,
      recentCountMax: 50,
      consensus: 'zab',
      awaitsLostState: true,
      after: (delayMs, run) => driver.after(delayMs, run),
      report: (report) => driver.report(report),
      logOptions: { preallocateBytes: 4_096, fileSizeMax: 16_384 },
      observer: driver.historyObserver,
      failed: (error) => driver.failed(error),
      abortSnapshot: () => driver.abortSnapshot(),
    })
  }

  get state(): EngineState {
    return this.#engine?.state ?? 'looking'
  }

  get lastZxid(): Zxid {
    return this.#history.tree.lastZxid
  }

  get tree(): Tree {
    return this.#history.tree
  }

  sessionsView(): undefined {
    return undefined
  }

  start(done: () => void): void {
    this.#history.start(() => {
      this.#begin()
      done()
    })
  }

  observerConnected(link: PeerLink): PeerLinkListener {
    return this.#engine!.accept('observer-master', link)
  }

  learnerConnected(link: PeerLink): PeerLinkListener {
    return this.#engine!.accept('quorum', link)
  }

  electionConnected(link: PeerLink): PeerLinkListener {
    return this.#engine!.accept('election', link)
  }

  clientConnected(): undefined {
    return undefined
  }

  received(): void {}

  drained(): void {}

  disconnected(): void {}

  turnEnded(): void {
    this.#engine!.turnEnded()
  }

  ticked(): void {
    const term = this.#leading
    if (term === undefined) return
    for (let i = 0; i < submittedPerTick; i++) term.submit(this.#proposal(term.nextZxid()))
    this.requestTurnEnd()
  }

  leadingStarted(term: LeaderTerm): LeaderHost {
    this.#leading = term
    this.#driver.termObserver?.termStarted('leading', term.epoch, this.#serverId)
    return {
      deliver: (proposal) => this.#history.apply(proposal),
      requestForwarded: () => {},
      syncAsked: () => {},
      revalidationAsked: () => {},
      sessionTouched: () => {},
      learnerLeft: () => {},
    }
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    if (this.#history instanceof DiskHistory) this.#history.endRepair()
    this.#driver.termObserver?.termStarted(term.role, term.epoch, term.leaderId)
    return {
      deliver: (proposal) => this.#history.apply(proposal),
      syncAnswered: () => {},
      revalidated: () => {},
      sessionMoved: () => {},
      takeTouches: () => {},
    }
  }

  termEnded(): void {
    this.#leading = undefined
    this.#driver.termObserver?.termEnded()
  }

  membershipChanged(): void {}

  requestTurnEnd(): void {
    this.#driver.requestTurnEnd()
  }

  #begin(): void {
    const driver = this.#driver
    const history = this.#history
    const options = {
      ...zabDefaults,
      serverId: this.#serverId,
      isDiskless: history instanceof DisklessHistory,
      tickTimeMs: 200,
      commitLogCount: 50,
      standaloneEnabled: false,
      saysAllAddresses: false,
      electionHandshakeTimeoutMs: 500,
    }
    this.#engine = createEngine('zab', options, {
      ...peerDriverOf(driver),
      clock: {
        get nowMs() {
          return driver.monotonicMs
        },
        after: (delayMs, run) => driver.after(delayMs, run),
      },
      log: history,
      snapshots: history,
      hardState: history,
      host: this,
      report: (report) => driver.report(report),
      random: () => 0.5,
    })
    this.#engine.start()
  }

  #proposal(zxid: Zxid): Proposal {
    const count = ++this.#submitted
    const bytes = encode(txn, {
      header: {
        clientId: 1n as SessionId,
        cxid: count,
        zxid,
        time: this.#driver.wallMs,
        type: OpCode.setData,
      },
      body: {
        type: OpCode.setData,
        path: '/',
        data: Uint8Array.of(this.#serverId, count & 255),
        version: count,
      },
      digest: undefined,
    })
    return { zxid, bytes }
  }
}
