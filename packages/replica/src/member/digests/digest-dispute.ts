/**
 * Lets the voters decide which tree is wrong when digests differ. The digest in a transaction is only its leader's opinion, so it starts
 * a dispute but never decides one. Nothing is sent while there is no dispute.
 *
 * 1. A member is outvoted only by answers to its own question, in which a quorum had one other digest at one zxid.
 * 2. An outvoted member serves nobody. It repairs itself when no other voter does, and not again soon after a repair.
 * 3. Without a majority a member keeps serving, because the fault may be in the digest. At startup it first waits briefly for one.
 * 4. A member that sends an unconfirmed tree abstains, so that the copy is not a second vote. If all voters cannot settle it, all who
 *    have it abstain, so that a restart of the sender does not outvote the only other copy.
 * 5. A contradicted member sends no snapshot if it was the first whose tree differed from the digests in the log.
 */
import type { MembershipStore, SnapshotStore } from '@quorate/consensus/engine/engine-ports'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import {
  type Answerer,
  answererOf,
  type MemberLink,
} from '../../change-streams/peers/member-link.ts'
import type { ServerDriver } from '../../composition/server-driver.ts'
import { DigestSamples } from './digest-samples.ts'
import { type DigestAnswer, type Tally, tally, treeDigests } from './digest-tally.ts'

/**
 * - `verifying`: the member has loaded a tree with an unexpected digest, and waits for its peers before it serves.
 * - `disputed`: digests differ, and no majority has settled it. The member serves.
 * - `outvoted`: a majority has another tree, and the member has not begun a repair. It does not serve.
 */
export type DisputeState = 'verifying' | 'disputed' | 'outvoted'

/** The members of `ServerReplica` that are needed here. */
export interface DisputedReplica {
  readonly damage: object | undefined
  repair(reason: string): boolean
  transferLeadership(successorId: number): boolean
}

export interface DisputeParts {
  readonly serverId: number
  readonly driver: Pick<ServerDriver, 'after' | 'monotonicMs' | 'report'>
  readonly memberships: Pick<MembershipStore, 'committed'>
  readonly replica: DisputedReplica
  /** A new link to each member that can be asked. */
  readonly linkMembers: () => readonly MemberLink[]
  /** {@link DigestDispute.withholdsService} has changed. */
  readonly withholdingChanged: () => void
}

/** How long clients, snapshots and the alarm wait for a majority. */
const waitMs = 5_000
const silenceMsMax = 2_000
const retryMs = { first: 20, most: 2_000 } as const
/** The pause between disputes, in case every transaction starts one. */
const pauseMs = 1_000
/** A dispute that starts so soon after a repair shows that repairs do not help. */
const repairIntervalMsMin = 3_600_000

interface Dispute {
  readonly mayRepair: boolean
  /** Earlier samples prove nothing. */
  since: Zxid
  retryMs: number
  /** Undefined while the dispute is too young to be reported. */
  state?: DisputeState | undefined
  /** Unset if the dispute rests only on a peer's word. */
  hasEvidence?: boolean
  /** The first transaction whose digest did not match the tree, and the first that a peer has asked about with evidence. */
  mismatchZxid?: Zxid
  peerZxid?: Zxid
  /** Whether the last digest from the current leader matched the tree. */
  matchesLeader?: boolean | undefined
  /** The result of the last round of this term. */
  standing?: 'confirmed' | 'contradicted' | undefined
  outvotedBy?: readonly number[]
  abstains?: boolean
  /** A voter has contradicted the tree after it was copied. That voter's absence settles nothing. */
  isTied?: boolean
  deadline?: Appointment
  isOverdue?: boolean
  snapshotDueAtMs?: number | undefined
}

export class DigestDispute {
  readonly answerer: Answerer
  readonly #parts: DisputeParts
  readonly #samples = new DigestSamples()
  readonly #heldSnapshots = new Set<() => void>()
  #dispute: Dispute | undefined
  /** Undefined between terms. */
  #leaderId: number | undefined
  #links: readonly MemberLink[] = []
  #nextRound: Appointment | undefined
  #settledAtMs = -Infinity
  #repairedAtMs = -Infinity
  #isStopped = false

  constructor(parts: DisputeParts) {
    this.#parts = parts
    this.answerer = answererOf(treeDigests, ({ since, hasEvidence }, done) => {
      // A leader never sees a mismatch in its own transactions.
      if (hasEvidence && this.#mayAsk) {
        const dispute = this.#open(since)
        dispute.peerZxid = Math.min(since, dispute.peerZxid ?? since)
      }
      done(this.#ownAnswer(since))
    })
  }

  get state(): DisputeState | undefined {
    return this.#dispute?.state
  }

  get withholdsService(): boolean {
    const { state } = this
    return state === 'verifying' || state === 'outvoted'
  }

  /** Whether another voter has a different tree, and no majority has this one. */
  get isContradicted(): boolean {
    return this.state === 'outvoted' || this.#dispute?.standing === 'contradicted'
  }

  /** Called while the transaction is being applied. @param hasService whether clients are served or held */
  mismatched(zxid: Zxid, hasService: boolean): void {
    const dispute = this.#open(zxid)
    if (dispute.hasEvidence !== true) dispute.since = zxid
    dispute.hasEvidence = true
    dispute.mismatchZxid ??= zxid
    dispute.matchesLeader = false
    if (!hasService && dispute.isOverdue !== true) dispute.state ??= 'verifying'
  }

  /** A term has applied the transaction. */
  applied({ lastZxid, digest }: Tree, txn: Uint8Array): void {
    this.#samples.record(lastZxid, digest)
    if (
      this.#dispute !== undefined &&
      readInt32(txn, txn.length - 8) === (digest.high | 0) &&
      readInt32(txn, txn.length - 4) === (digest.low | 0)
    )
      this.#dispute.matchesLeader = true
  }

  /** A term or a read-only service is about to start. That ends a repair. */
  serviceStarting(): void {
    const dispute = this.#dispute
    if (dispute === undefined) return
    if (this.#parts.replica.damage === undefined) return this.#startDeadline(dispute)
    if (dispute.state === 'outvoted') this.#repairedAtMs = this.#parts.driver.monotonicMs
    dispute.deadline?.cancel()
    this.#dispute = undefined
  }

  termStarted({ lastZxid, digest }: Tree, leaderId: number): void {
    this.#leaderId = leaderId
    this.#samples.record(lastZxid, digest)
    const dispute = this.#dispute
    if (dispute === undefined) return
    dispute.since = lastZxid
    dispute.retryMs = retryMs.first
    dispute.matchesLeader = undefined
    this.#askAfter(0, dispute)
  }

  termEnded(): void {
    this.#leaderId = undefined
    this.#samples.clear()
    this.#nextRound?.cancel()
    for (const link of this.#links) link.release()
    this.#links = []
    if (this.#dispute !== undefined) this.#dispute.standing = undefined
  }

  stop(): void {
    this.#isStopped = true
    this.#dispute?.deadline?.cancel()
    this.termEnded()
  }

  /** The same store, but its snapshots for other servers wait while the tree is in doubt. */
  guard(store: SnapshotStore): SnapshotStore {
    return {
      receiveState: (zxid) => store.receiveState(zxid),
      get acceptsStoreFiles() {
        return store.acceptsStoreFiles
      },
      openFileImage: (ready) => (this.#admitSnapshot() ? store.openFileImage(ready) : undefined),
      openImage: (ready) => {
        if (this.#admitSnapshot()) return store.openImage(ready)
        let opening: Appointment = { cancel: () => void this.#heldSnapshots.delete(open) }
        const open = (): void => void (opening = store.openImage(ready))
        this.#heldSnapshots.add(open)
        return { cancel: () => opening.cancel() }
      },
    }
  }

  /** Call it every half tick. */
  releaseSnapshots(): void {
    for (const open of this.#heldSnapshots) {
      if (!this.#admitSnapshot()) return
      this.#heldSnapshots.delete(open)
      open()
    }
  }

  #admitSnapshot(): boolean {
    const dispute = this.#dispute
    if (dispute === undefined || dispute.standing === 'confirmed') return true
    const { state, mismatchZxid, peerZxid = Infinity } = dispute
    const isSuspect = mismatchZxid !== undefined && mismatchZxid <= peerZxid
    if (state === 'outvoted' || (this.isContradicted && isSuspect)) {
      dispute.snapshotDueAtMs = undefined
      return false
    }
    // The ensemble may need the receiver for its quorum.
    const { monotonicMs } = this.#parts.driver
    if (monotonicMs < (dispute.snapshotDueAtMs ??= monotonicMs + waitMs)) return false
    dispute.abstains = true
    return true
  }

  get #mayAsk(): boolean {
    const isDamaged = this.#parts.replica.damage !== undefined
    return this.#leaderId !== undefined && !isDamaged && !this.#isStopped
  }

  #ownAnswer(since: Zxid): DigestAnswer {
    const isRepairing = this.#parts.replica.damage !== undefined
    const samples = isRepairing ? [] : this.#samples.since(since)
    return { isRepairing, abstains: this.#dispute?.abstains === true, samples }
  }

  #open(since: Zxid): Dispute {
    if (this.#dispute !== undefined) return this.#dispute
    const { monotonicMs } = this.#parts.driver
    const mayRepair = monotonicMs - this.#repairedAtMs >= repairIntervalMsMin
    const dispute = (this.#dispute = { since, mayRepair, retryMs: retryMs.first })
    if (this.#mayAsk) this.#startDeadline(dispute)
    this.#askAfter(Math.max(0, this.#settledAtMs + pauseMs - monotonicMs), dispute)
    return dispute
  }

  #startDeadline(dispute: Dispute): void {
    dispute.deadline ??= this.#parts.driver.after(waitMs, () => {
      dispute.isOverdue = true
      if (dispute.state === 'verifying') this.#raiseAlarm(dispute, 'Too few voters have answered')
    })
  }

  #askAfter(delayMs: number, dispute: Dispute): void {
    if (this.#mayAsk) this.#nextRound = this.#parts.driver.after(delayMs, () => this.#ask(dispute))
  }

  #ask(dispute: Dispute): void {
    assertInvariant(dispute === this.#dispute && this.#links.length === 0, 'one round at a time')
    const { serverId, memberships, linkMembers } = this.#parts
    const { hasEvidence = false, mismatchZxid = Infinity } = dispute
    const since = Math.min(dispute.since, mismatchZxid)
    const answerById = new Map<number, DigestAnswer>()
    // A busy server may overwrite these while it waits for a silent peer.
    const earlier = this.#samples.since(since)
    const finish = (): void => {
      const own = this.#ownAnswer(dispute.since)
      const kept = earlier.filter(({ zxid }) => zxid >= dispute.since)
      answerById.set(serverId, { ...own, samples: [...kept, ...own.samples] })
      if (this.#mayAsk) this.#conclude(dispute, answerById)
    }
    this.#links = linkMembers().filter((it) => memberships.committed.quorums.isVoter(it.memberId))
    if (this.#links.length === 0) return finish()
    for (const link of this.#links)
      link.ask(treeDigests, { since, hasEvidence }, silenceMsMax, (answer) => {
        link.close()
        if (typeof answer !== 'string') answerById.set(link.memberId, answer)
        this.#links = this.#links.filter((it) => it !== link)
        if (this.#links.length === 0) finish()
      })
  }

  #conclude(dispute: Dispute, answerById: ReadonlyMap<number, DigestAnswer>): void {
    const { serverId, memberships } = this.#parts
    const { quorums } = memberships.committed
    const result = tally(serverId, answerById, quorums)
    const { majority, agreeingIds, differingIds } = result
    // The only voter cannot confirm its own tree.
    const isConfirmed = majority?.ids.includes(serverId) === true && majority.ids.length > 1
    if (isConfirmed) dispute.standing = 'confirmed'
    else if (differingIds.length === 0) dispute.standing = undefined
    else {
      dispute.standing = 'contradicted'
      dispute.hasEvidence = true
      const side = [serverId, ...agreeingIds]
      const isFinal = quorums.voterIds.every((id) => side.includes(id) || differingIds.includes(id))
      dispute.isTied ||= isFinal && side.some((id) => answerById.get(id)!.abstains)
      dispute.abstains ||= dispute.isTied
    }
    if (this.#isSettled(dispute, result)) return this.#settle(dispute, result)
    this.#askAfter(dispute.retryMs, dispute)
    dispute.retryMs = Math.min(2 * dispute.retryMs, retryMs.most)
    if (majority?.ids.includes(serverId) === false) this.#outvoted(dispute, majority, answerById)
    else if (isConfirmed && this.withholdsService) this.#setState(dispute, undefined)
    else if (dispute.isOverdue === true && dispute.state === undefined)
      this.#raiseAlarm(dispute, this.#findingOf(dispute, result))
    if (dispute.state === 'outvoted' && this.#mayAsk && this.#leaderId === serverId)
      dispute.outvotedBy!.some((id) => this.#parts.replica.transferLeadership(id))
  }

  #isSettled(dispute: Dispute, { agreeingIds, differingIds }: Tally): boolean {
    const leaderId = this.#leaderId!
    const isLeading = leaderId === this.#parts.serverId
    if (dispute.standing === 'confirmed') {
      if (isLeading || agreeingIds.includes(leaderId)) return true
      return dispute.matchesLeader !== false && !differingIds.includes(leaderId)
    }
    if (this.isContradicted || dispute.isTied === true || dispute.isOverdue !== true) return false
    // Apache ZooKeeper and earlier releases give their opinion only in the transactions that they write.
    return dispute.hasEvidence !== true || (!isLeading && dispute.matchesLeader === true)
  }

  #settle(dispute: Dispute, { agreeingIds }: Tally): void {
    assertInvariant(dispute.standing !== 'contradicted', 'a contradicted tree settles nothing')
    const { driver } = this.#parts
    dispute.deadline?.cancel()
    this.#settledAtMs = driver.monotonicMs
    this.#setState(dispute, undefined)
    this.#dispute = undefined
    const ids = agreeingIds.length > 0 ? agreeingIds : [this.#leaderId!]
    const message = `This server has the same tree as ${serversText(ids)}, and keeps its data.`
    if (dispute.hasEvidence === true)
      driver.report({ level: 'info', code: 'DIGEST_CONFIRMED', message })
    this.releaseSnapshots()
  }

  #outvoted(
    dispute: Dispute,
    { zxid, ids }: NonNullable<Tally['majority']>,
    answerById: ReadonlyMap<number, DigestAnswer>,
  ): void {
    const { serverId, replica, driver } = this.#parts
    assertInvariant(!ids.includes(serverId), 'only other servers outvote a member')
    const reason = `its tree differs at zxid 0x${formatZxid(zxid)} from that of the majority, ${serversText(ids)}`
    const advice = dispute.mayRepair
      ? 'It repairs itself as soon as it can.'
      : 'The last repair did not help, so there will be no other until a restart. Check its memory and disk.'
    const message = `This server stops serving clients, because ${reason}. ${advice}`
    if (dispute.state !== 'outvoted')
      driver.report({ level: 'error', code: 'DIGEST_OUTVOTED', message })
    dispute.outvotedBy = ids
    this.#setState(dispute, 'outvoted')
    const mustWait = [...answerById].some(
      ([id, { isRepairing, samples }]) =>
        isRepairing ||
        (id < serverId && !ids.includes(id) && samples.some((it) => it.zxid === zxid)),
    )
    if (dispute.mayRepair && !mustWait) replica.repair(reason)
  }

  #findingOf({ standing }: Dispute, { differingIds }: Tally): string {
    if (standing === 'confirmed')
      return `A majority has this server's tree, but the leader, server ${this.#leaderId}, has another one and has not repaired itself`
    return standing === 'contradicted'
      ? `This server's tree differs from that of ${serversText(differingIds)}, and no tree has a majority`
      : 'Too few voters have answered'
  }

  #raiseAlarm(dispute: Dispute, finding: string): void {
    const message = `A digest mismatch is unresolved. ${finding}. This server keeps serving. Keep the files of every server, and run "quorate status".`
    this.#parts.driver.report({ level: 'error', code: 'DIGEST_DISPUTED', message })
    this.#setState(dispute, 'disputed')
  }

  #setState(dispute: Dispute, state: DisputeState | undefined): void {
    const { withholdsService } = this
    dispute.state = state
    if (withholdsService !== this.withholdsService) this.#parts.withholdingChanged()
  }
}

function serversText(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'server' : 'servers'} ${ids.join(', ')}`
}
