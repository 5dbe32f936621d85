/**
 * The hard state in memory and its writes to disk.
 *
 * 1. A change takes effect in memory at once. Nothing that depends on it may be sent before {@link DurableState.whenDurable}.
 * 2. The epoch never decreases, and a final consensus ID never changes.
 * 3. An epoch has one vote, and a member stays one.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts, HardStateStore } from '../engine/engine-ports.ts'
import { epochLimit, type HardState } from '../engine/hard-state.ts'
import type { Clock } from '../engine/peer-link.ts'
import { candidacyLimitMs } from './election/timing.ts'
import type { ClusterIdentity } from './network/messages.ts'

export class DurableState {
  readonly #store: HardStateStore
  readonly #isDiskless: boolean
  readonly #clock: Clock
  readonly #voteMsMax: number
  #lastVote = { durationMs: 0, storedAtMs: -Infinity }
  #current: HardState
  #storedEpoch = -1
  #isBlank: boolean
  /** A damaged server has given up its vote. That is stored only with the next update, since its data may yet turn up. */
  #isUnstored = false
  #isWriting = false
  /** The last operation only prepared a write, or completed a prepared one. */
  #wasHalfWrite = false
  /** Callbacks for the write in flight, and for the one after it. */
  #waiting: (() => void)[] = []
  #waitingForNext: (() => void)[] | undefined

  constructor(
    engine: HardState['engine'],
    options: EngineOptions,
    { hardState: store, clock, log }: EnginePorts,
  ) {
    this.#store = store
    this.#isDiskless = options.isDiskless
    this.#clock = clock
    this.#voteMsMax = candidacyLimitMs(options) / 2
    this.#isBlank = store.hardState === undefined
    this.#current = store.hardState ?? {
      engine,
      clusterId: '',
      standing: 'joining',
      epoch: 0,
      votedFor: -1,
      acceptedEpoch: 0,
    }
    if (!log.needsSnapshot) return
    const { clusterId, isClusterFinal } = this.identity
    this.#current = {
      ...this.#current,
      standing: 'joining',
      clusterId: isClusterFinal ? clusterId : '',
    }
    this.#isBlank = false
    this.#isUnstored = true
  }

  get current(): HardState {
    return this.#current
  }

  /** Nothing was ever stored: the server is new, or has lost its disk. It cannot tell which. */
  get isBlank(): boolean {
    return this.#isBlank
  }

  get isDurable(): boolean {
    return !this.#isWriting
  }

  /** The epoch that this process has made durable, or −1. A diskless server stores nothing, and no quorum counts it. */
  get storedEpoch(): number {
    return this.#isDiskless ? this.#current.epoch : this.#storedEpoch
  }

  /** How long the last vote would have taken to store unprepared, as a peer's may be. It is capped, because a single stall says little about the next write. */
  get voteMs(): number {
    return this.#lastVote.durationMs
  }

  /** How much longer a server with a disk half as fast needs to store its vote. A new campaign before then would undo its work. */
  get voteGraceMs(): number {
    return Math.max(0, this.#lastVote.storedAtMs + this.voteMs - this.#clock.nowMs)
  }

  get identity(): ClusterIdentity {
    const { clusterId, standing } = this.#current
    return { clusterId, isClusterFinal: clusterId !== '' && standing !== 'founding' }
  }

  /** Rewrites the loaded hard state, because the previous process may have been killed before it was fsynced. */
  start(): void {
    if (!this.#isBlank && !this.#isDiskless && !this.#isUnstored) this.#write()
  }

  /** Prepares the vote of this server's next campaign. */
  expectCampaign(votedFor: number): void {
    const epoch = this.#current.epoch + 1
    this.#store.prepareVote({ ...this.#current, standing: 'member', epoch, votedFor })
  }

  /** Prepares a vote, and measures how long a vote takes to store now. */
  rehearseVote(epoch: number, votedFor: number): void {
    if (this.#isBlank || this.#isDiskless || this.#isUnstored || this.#isWriting) return
    this.#write({ ...this.#current, epoch, votedFor })
    this.#timeVote()
  }

  /** Stores a vote or a promise. The first one makes a blank server a founder of the ensemble. */
  vote(epoch: number, votedFor: number): void {
    const isAdmitted = this.#isBlank || this.#current.standing !== 'joining'
    assertInvariant(isAdmitted && !this.#isDiskless, 'only an admitted server with a disk votes')
    this.update({ epoch, votedFor, ...(this.#isBlank ? { standing: 'founding' } : {}) })
  }

  update(change: Partial<Omit<HardState, 'engine'>>): void {
    const before = this.#current
    const next = { ...before, ...change }
    const isSame = ([key, value]: [string, unknown]): boolean =>
      before[key as keyof HardState] === value
    if (!this.#isUnstored && Object.entries(change).every(isSame)) return
    assertValidChange(before, next)
    assertInvariant(
      !this.identity.isClusterFinal || next.clusterId === before.clusterId,
      'a final consensus ID never changes',
      before.clusterId,
      next.clusterId,
    )
    this.#current = next
    this.#isBlank = this.#isUnstored = false
    if (this.#isDiskless) return
    if (this.#isWriting) this.#waitingForNext ??= []
    else this.#write()
    if (next.epoch > before.epoch) this.#timeVote()
  }

  /** Calls `done` when every change made so far is on disk. */
  whenDurable(done: () => void): void {
    if (this.#isWriting) (this.#waitingForNext ?? this.#waiting).push(done)
    else done()
  }

  #timeVote(): void {
    const sinceMs = this.#clock.nowMs
    this.whenDurable(() => {
      const { nowMs } = this.#clock
      const savedMs = this.#wasHalfWrite ? Math.min(nowMs - sinceMs, this.#voteMsMax / 2) : 0
      const storedAtMs = nowMs + savedMs
      this.#lastVote = { durationMs: Math.min(storedAtMs - sinceMs, this.#voteMsMax), storedAtMs }
    })
  }

  /** @param likelyVote is only prepared, in place of a write */
  #write(likelyVote?: HardState): void {
    assertInvariant(!this.#isBlank && !this.#isUnstored, 'only a decided hard state is stored')
    assertInvariant(!this.#isDiskless, 'a diskless server stores nothing')
    if (isSimulated()) assertInvariant(!this.#isWriting, 'one hard state is written at a time')
    const { epoch } = this.#current
    this.#isWriting = true
    const isHalf = likelyVote !== undefined || this.#store.isPrepared(this.#current)
    const written = (): void => {
      if (likelyVote === undefined) this.#storedEpoch = epoch
      this.#wasHalfWrite = isHalf
      const due = this.#waiting
      const next = this.#waitingForNext
      this.#waiting = next ?? []
      this.#waitingForNext = undefined
      this.#isWriting = false
      if (next !== undefined) this.#write()
      for (const done of due) done()
    }
    if (likelyVote === undefined) this.#store.writeHardState(this.#current, written)
    else this.#store.prepareVote(likelyVote, written)
  }
}

function assertValidChange(before: HardState, next: HardState): void {
  const { epoch, votedFor, acceptedEpoch, standing, clusterId } = next
  assertInvariant(epoch >= before.epoch, 'the epoch never decreases', before.epoch, epoch)
  assertInvariant(epoch < epochLimit, 'an epoch fits into a zxid', epoch)
  const isFree = epoch > before.epoch || before.votedFor === -1
  assertInvariant(isFree || votedFor === before.votedFor, 'an epoch has one vote', epoch)
  if (acceptedEpoch !== before.acceptedEpoch)
    assertInvariant(acceptedEpoch === epoch, 'only the promised ballot is accepted', epoch)
  if (standing === 'member') assertInvariant(clusterId !== '', 'a member has a consensus ID')
  else assertInvariant(before.standing !== 'member', 'a member stays one', standing)
}
