/**
 * A Zab leader and two followers in one process, whose links, log and clock cost nothing. The ensembles of the tests are not used here,
 * because they store and check every transaction, and that work would be measured with the engine's.
 */
import {
  type ConsensusHost,
  type DialListener,
  type LeaderTerm,
  parseMembership,
  type PeerLink,
  type PeerLinkListener,
  type Proposal,
  ZabEngine,
  zabDefaults,
  type ZabHistory,
} from '@quorate/consensus'
import { txnHeaderLength } from '@quorate/protocol'

/** Deferred callbacks, which run in order. */
class TaskQueue {
  readonly #queue: (() => void)[] = []
  #at = 0

  defer(run: () => void): void {
    this.#queue.push(run)
  }

  runAll(): void {
    while (this.#at < this.#queue.length) this.#queue[this.#at++]!()
    this.#queue.length = 0
    this.#at = 0
  }
}

/** Delivers written bytes to the other end synchronously. The receiver sends its replies from a later task. */
class DirectLink implements PeerLink {
  readonly queuedBytes = 0
  far: DirectLink | undefined
  listener: PeerLinkListener | undefined
  readonly #tasks: TaskQueue

  constructor(tasks: TaskQueue) {
    this.#tasks = tasks
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.far?.listener?.received(bytes, start, end)
    return true
  }

  pause(): void {}
  resume(): void {}

  close(): void {
    this.#tasks.defer(() => this.far?.listener?.closed('closed by the peer'))
  }
}

/** Stores only its last zxid, and completes every fsync immediately. */
class NoHistory implements ZabHistory {
  lastZxid = 0
  currentEpoch = 0
  acceptedEpoch = 0
  readonly membershipText = undefined
  readonly recent: readonly Proposal[] = []

  append(proposal: Proposal): void {
    this.lastZxid = proposal.zxid
  }

  sync(done: () => void): void {
    done()
  }

  apply(): void {}

  writeEpoch(name: 'currentEpoch' | 'acceptedEpoch', epoch: number, done: () => void): void {
    this[name] = epoch
    done()
  }

  truncate(): void {
    throw new Error('the benchmark never truncates a log')
  }

  receiveState(): never {
    throw new Error('the benchmark never transfers a snapshot')
  }

  openImage(): never {
    throw new Error('the benchmark never transfers a snapshot')
  }

  readAfter(): undefined {}

  sizesAfter(): { readonly snapshotBytes: number; readonly logBytes: number } {
    return { snapshotBytes: 0, logBytes: 0 }
  }
}

class Member implements ConsensusHost {
  readonly engine: ZabEngine
  leaderTerm: LeaderTerm | undefined
  isServing = false
  deliveredCount = 0
  readonly #tasks: TaskQueue
  #isTurnEndDue = false

  constructor(
    ensemble: ZeroCostEnsemble,
    tasks: TaskQueue,
    id: number,
    memberIds: readonly number[],
  ) {
    this.#tasks = tasks
    const lines = memberIds.map((it) => `server.${it}=s${it}:2888:3888;2181`)
    const membership = parseMembership(lines.join('\n'))
    this.engine = new ZabEngine(
      { ...zabDefaults, serverId: id },
      {
        // The clock does not advance. Only the timer that ends an election fires.
        clock: {
          nowMs: 0,
          after: (delayMs, run) => {
            if (delayMs <= zabDefaults.finalizeWaitMs) ensemble.electionTimers.add(run)
            return { cancel: () => ensemble.electionTimers.delete(run) }
          },
        },
        history: new NoHistory(),
        memberships: {
          committed: membership,
          lastSeen: membership,
          setCommitted: () => {},
          setLastSeen: () => {},
        },
        election: {
          hasDelivered: true,
          send: (to, notification) =>
            tasks.defer(() => ensemble.member(to).engine.notificationReceived(id, notification)),
          connectAll: () => {},
          restart: () => {},
        },
        host: this,
        dial: (serverId, listener) => {
          tasks.defer(() => this.#connect(ensemble.member(serverId), listener))
          return { cancel() {} }
        },
        dialMaster: () => {
          throw new Error('there are no observers')
        },
        report: () => {},
      },
    )
  }

  leadingStarted(term: LeaderTerm): ReturnType<ConsensusHost['leadingStarted']> {
    this.leaderTerm = term
    this.isServing = true
    return {
      deliver: () => {
        this.deliveredCount++
      },
      requestForwarded: () => {},
      syncAsked: () => {},
      revalidationAsked: () => {},
      sessionTouched: () => {},
      learnerLeft: () => {},
    }
  }

  learningStarted(): ReturnType<ConsensusHost['learningStarted']> {
    this.isServing = true
    return {
      deliver: () => {
        this.deliveredCount++
      },
      syncAnswered: () => {},
      revalidated: () => {},
      sessionMoved: () => {},
      takeTouches: () => {},
    }
  }

  termEnded(reason: string): void {
    throw new Error(`the term ended: ${reason}`)
  }

  membershipChanged(): void {}

  requestTurnEnd(): void {
    if (this.#isTurnEndDue) return
    this.#isTurnEndDue = true
    this.#tasks.defer(this.#endTurn)
  }

  readonly #endTurn = (): void => {
    this.#isTurnEndDue = false
    this.engine.turnEnded()
  }

  #connect(target: Member, listener: DialListener): void {
    const near = new DirectLink(this.#tasks)
    const far = new DirectLink(this.#tasks)
    near.far = far
    far.far = near
    far.listener = target.engine.accept(far)
    near.listener = listener.opened(near)
  }
}

export class ZeroCostEnsemble {
  readonly electionTimers: Set<() => void> = new Set()
  readonly #tasks = new TaskQueue()
  readonly #memberById: ReadonlyMap<number, Member>
  readonly #term: LeaderTerm
  readonly #bytes: Uint8Array

  /** @param bytesPerTxn length of each transaction */
  constructor(bytesPerTxn: number) {
    const ids = [1, 2, 3]
    this.#memberById = new Map(ids.map((id) => [id, new Member(this, this.#tasks, id, ids)]))
    // Followers read the zxid from the header.
    this.#bytes = new Uint8Array(Math.max(bytesPerTxn, txnHeaderLength))
    const members = [...this.#memberById.values()]
    for (const { engine } of members) engine.start()
    this.#tasks.runAll()
    for (const timer of this.electionTimers) {
      this.electionTimers.delete(timer)
      timer()
      this.#tasks.runAll()
      if (members.every(({ isServing }) => isServing)) break
    }
    const term = members.find(({ leaderTerm }) => leaderTerm !== undefined)?.leaderTerm
    if (term === undefined || !members.every(({ isServing }) => isServing))
      throw new Error('the three servers have not formed an ensemble')
    this.#term = term
  }

  member(id: number): Member {
    return this.#memberById.get(id)!
  }

  #submit(): void {
    const zxid = this.#term.nextZxid()
    const bytes = this.#bytes.slice()
    new DataView(bytes.buffer).setBigInt64(12, BigInt(zxid))
    this.#term.submit({ zxid, bytes })
  }

  /** Proposes `count` transactions in one event-loop iteration, and runs until all three servers have delivered them. */
  commit(count: number): void {
    const [first] = this.#memberById.values()
    const expected = first!.deliveredCount + count
    for (let i = 0; i < count; i++) this.#submit()
    this.#tasks.runAll()
    for (const { deliveredCount } of this.#memberById.values())
      if (deliveredCount !== expected)
        throw new Error(
          `a server delivered ${deliveredCount} transactions; ${expected} are expected`,
        )
  }
}
