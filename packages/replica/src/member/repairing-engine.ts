/**
 * The engine of a member whose store and checkpoints are damaged. Its log and its votes are intact, but it has no tree.
 *
 * 1. Until it has installed a snapshot, the member connects as a diskless observer does: it does not vote, is not counted, and serves no
 *    client. Voting with an empty history could elect a leader that lacks a write which this member has acknowledged.
 * 2. It accepts only a snapshot that reaches the end of its own log, so the installation discards nothing that may be committed.
 * 3. The epoch that it has on disk is never below the epoch of the snapshot that it installs.
 */
import type {
  Engine,
  EnginePorts,
  EngineState,
  EngineStatus,
  Membership,
  PeerLink,
  PeerLinkListener,
  PeerPort,
  StateReceiver,
} from '@quorate/consensus'
import { assertInvariant, epochOf, formatZxid, type Zxid } from '@quorate/protocol'
import type { MemberHistory } from '../persistence/member-history.ts'

export type HistoryPorts = EnginePorts['log'] & EnginePorts['snapshots'] & EnginePorts['hardState']

export interface RepairParts {
  readonly history: MemberHistory
  readonly createEngine: (history: HistoryPorts, isDiskless: boolean) => Engine
  /** Calls `run` as a separate event. */
  readonly later: (run: () => void) => void
  readonly repaired: () => void
}

export class RepairingEngine implements Engine {
  readonly #parts: RepairParts
  #engine: Engine
  #phase: 'waiting' | 'switching' | 'repaired' = 'waiting'
  #stopped: (() => void) | undefined

  constructor(parts: RepairParts) {
    this.#parts = parts
    this.#engine = parts.createEngine(
      emptyHistory(parts.history, () => this.#switch()),
      true,
    )
  }

  get name(): Engine['name'] {
    return this.#engine.name
  }

  get state(): EngineState {
    return this.#phase === 'repaired' ? this.#engine.state : 'looking'
  }

  /** Keeps read-only clients away from the empty tree. */
  get isSettling(): boolean {
    return this.#phase !== 'repaired' || this.#engine.isSettling
  }

  start(): void {
    this.#engine.start()
  }

  stop(done: () => void): void {
    this.#stopped = done
    if (this.#phase !== 'switching') this.#engine.stop(done)
  }

  accept(port: PeerPort, link: PeerLink): PeerLinkListener {
    return this.#engine.accept(port, link)
  }

  turnEnded(): void {
    this.#engine.turnEnded()
  }

  keepAlive(): void {
    this.#engine.keepAlive?.()
  }

  status(): EngineStatus {
    return { ...this.#engine.status(), state: this.state }
  }

  transferLeadership(successorId?: number, isStopping?: boolean): boolean {
    return this.#engine.transferLeadership(successorId, isStopping)
  }

  giveWay(): void {
    this.#engine.giveWay?.()
  }

  applyLog(): void {
    this.#engine.applyLog?.()
  }

  offerMembership(membership: Membership): void {
    if (this.#phase !== 'switching') this.#engine.offerMembership?.(membership)
  }

  #switch(): void {
    if (this.#stopped !== undefined) return
    const { history, createEngine, later, repaired } = this.#parts
    this.#phase = 'switching'
    this.#engine.stop(() =>
      later(() => {
        if (this.#stopped !== undefined) return this.#stopped()
        this.#engine = createEngine(history, false)
        this.#phase = 'repaired'
        repaired()
        this.#engine.start()
      }),
    )
  }
}

/** An empty history that accepts only a snapshot from the leader. The `installed` callback must stop the engine that uses it. */
function emptyHistory(history: MemberHistory, installed: () => void): HistoryPorts {
  /** Zab: the epoch of the leader that is about to send a snapshot. */
  let leaderEpoch = 0
  return {
    needsSnapshot: true,
    lastZxid: 0,
    recent: [],
    membershipText: undefined,
    hardState: history.hardState,
    currentEpoch: 0,
    get acceptedEpoch() {
      return leaderEpoch
    },
    writeEpoch(_name, epoch, done) {
      leaderEpoch = epoch
      done()
    },
    receiveState(zxid) {
      const isStale = leaderEpoch < history.acceptedEpoch || zxid < history.lastZxid
      leaderEpoch = 0
      return isStale ? refusal(zxid, history.lastZxid) : receiver(history, zxid, installed)
    },
    get acceptsStoreFiles() {
      return history.acceptsStoreFiles === true
    },
    sync: (done) => done(),
    truncate: (_zxid, done) => done(false),
    readAfter: () => undefined,
    sizesAfter: () => ({ snapshotBytes: 0, logBytes: 0 }),
    openImage: () => ({ cancel() {} }),
    append: refuseWrite,
    apply: refuseWrite,
    writeHardState: refuseWrite,
  }
}

function refuseWrite(): void {
  assertInvariant(false, 'a member without a state takes only a snapshot')
}

function receiver(history: MemberHistory, zxid: Zxid, installed: () => void): StateReceiver {
  const target = history.receiveState(zxid)
  let isInstalling = false
  return {
    get queuedBytes() {
      return target.queuedBytes
    },
    get onDrained() {
      return target.onDrained
    },
    set onDrained(drained) {
      target.onDrained = drained
    },
    push: (bytes, start, end) => target.push(bytes, start, end),
    install(done, progressed) {
      isInstalling = true
      raiseEpoch(history, epochOf(zxid), () =>
        target.install((error) => {
          if (error === undefined) installed()
          done(error)
        }, progressed),
      )
    },
    abort() {
      if (!isInstalling) target.abort()
    },
  }
}

function raiseEpoch(history: MemberHistory, epoch: number, done: () => void): void {
  const { hardState } = history
  if (epoch <= (hardState?.epoch ?? history.acceptedEpoch)) done()
  else if (hardState === undefined) history.writeEpoch('acceptedEpoch', epoch, done)
  else history.writeHardState({ ...hardState, epoch, votedFor: -1 }, done)
}

function refusal(zxid: Zxid, lastZxid: Zxid): StateReceiver {
  const refuse = (): never => {
    const message = `the leader's snapshot ends at zxid 0x${formatZxid(zxid)}, and this server's log ends at 0x${formatZxid(lastZxid)}. Waiting for a current leader with a later transaction`
    throw Object.assign(new Error(message), { code: 'SNAP_BEHIND' })
  }
  return { queuedBytes: 0, onDrained: undefined, push: refuse, install: refuse, abort() {} }
}
