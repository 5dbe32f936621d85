/** A member without a replica: engine, election and ledger only. A leader submits something at every tick. */
import { createEngine } from '@quorate/consensus/create-engine'
import type { Engine, EngineState } from '@quorate/consensus/engine/engine'
import type { EngineOptions } from '@quorate/consensus/engine/engine-options'
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type {
  ConsensusHost,
  LeaderHost,
  LeaderTerm,
  LearnerHost,
  LearnerTerm,
  Proposal,
} from '@quorate/consensus/engine/terms'
import { zabDefaults } from '@quorate/consensus/zab/zab-ports'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { DiskLedger } from '@quorate/replica/persistence/disk-ledger'
import { DisklessLedger } from '@quorate/replica/persistence/diskless-ledger'
import type { Tree } from '@quorate/tree/tree'
import type { Member, SimulatedMemberDriver } from '../../src/server/simulated-member-driver.ts'
import { isWellFormedTxn } from '@quorate/protocol/txn/txn-structure'

const submittedPerTick = 5

export class BareMember implements Member, ConsensusHost {
  readonly backlogBytesMax = undefined
  readonly logRoomBytes: number = Infinity
  readonly enforcesGrants = undefined
  readonly #driver: SimulatedMemberDriver
  readonly #serverId: number
  readonly #ledger: DiskLedger | DisklessLedger
  #engine: Engine | undefined
  #leading: LeaderTerm | undefined
  #submitted = 0

  constructor(
    driver: SimulatedMemberDriver,
    { serverId, isDiskless }: Pick<EngineOptions, 'serverId' | 'isDiskless'>,
  ) {
    this.#driver = driver
    this.#serverId = serverId
    this.#ledger = new (isDiskless ? DisklessLedger : DiskLedger)({
      membershipWrites: driver.membershipWrites,
      disk: driver.disk,
      dataDirectory: driver.dataDirectory,
      logDirectory: driver.logDirectory,
      treeOptions: { extendedTypesEnabled: true },
      recentCountMax: 50,
      consensus: 'zab',
      awaitsLostState: true,
      after: (delayMs, run) => driver.after(delayMs, run),
      report: (report) => driver.report(report),
      logOptions: { preallocateBytes: 4_096, fileSizeMax: 16_384 },
      observer: driver.ledgerObserver,
      failed: (error) => driver.failed(error),
      abortSnapshot: () => driver.abortSnapshot(),
      applied() {},
      reported() {},
      imageOpening() {},
      storeFlushed() {},
    })
  }

  get state(): EngineState {
    return this.#engine?.state ?? 'looking'
  }

  get lastZxid(): Zxid {
    return this.#ledger.tree.lastZxid
  }

  get tree(): Tree {
    return this.#ledger.tree
  }

  sessionsView(): undefined {
    return undefined
  }

  start(done: () => void): void {
    this.#ledger.start(() => {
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

  serveInput(): void {}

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
      deliver: (proposal) => this.#ledger.apply(proposal),
      requestForwarded: () => {},
      syncAsked: () => {},
      revalidationAsked: () => {},
      sessionTouched: () => {},
      learnerLeft: () => {},
    }
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    if (this.#ledger instanceof DiskLedger) this.#ledger.endRepair()
    this.#driver.termObserver?.termStarted(term.role, term.epoch, term.leaderId)
    return {
      deliver: (proposal) => this.#ledger.apply(proposal),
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

  leaderUnreachable(): void {}

  membershipChanged(): void {}

  requestTurnEnd(): void {
    this.#driver.requestTurnEnd()
  }

  #begin(): void {
    const driver = this.#driver
    const ledger = this.#ledger
    const options = {
      ...zabDefaults,
      serverId: this.#serverId,
      isDiskless: ledger instanceof DisklessLedger,
      tickTimeMs: 200,
      commitLogCount: 50,
      standaloneEnabled: false,
      saysAllAddresses: false,
      electionHandshakeTimeoutMs: 500,
    }
    this.#engine = createEngine('zab', options, {
      memberships: driver.memberships,
      dial: driver.dial,
      clock: {
        get nowMs() {
          return driver.monotonicMs
        },
        after: (delayMs, run) => driver.after(delayMs, run),
      },
      log: ledger,
      snapshots: ledger,
      hardState: ledger,
      host: this,
      report: (report) => driver.report(report),
      random: () => 0.5,
      isWellFormed: isWellFormedTxn,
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
