/** Executes a learner's synchronisation plan: sends the ledger that it lacks, up to NEWLEADER. Used by leaders and observer masters. */
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LearnerHandler } from './learner-handler.ts'
import { planSync, type SyncPlan } from './sync-plan.ts'
import type { OlderLog, StateImage } from '../../engine/engine-ports.ts'
import { maySendLog, surveyLog } from '../../parts/catch-up/log-or-snapshot.ts'
import { openImageFor } from '../../parts/catch-up/state-transfer.ts'
import type { CommitOffers } from '../../parts/leading/commit-offers.ts'
import type { RoleParts } from '../role-parts.ts'

const offerRecheckMs = 10

export class LearnerSync {
  readonly #parts: RoleParts
  readonly #epoch: number
  readonly #isEstablished: () => boolean
  readonly #offers: CommitOffers | undefined
  /** Learners for which the log on disk ended before the in-memory window began. They get snapshots. */
  readonly #needingSnapshot = new Set<number>()

  /** @param isEstablished whether a quorum has the epoch's initial ledger */
  constructor(
    parts: RoleParts,
    epoch: number,
    isEstablished: () => boolean,
    offers: CommitOffers | undefined,
  ) {
    this.#offers = offers
    this.#parts = parts
    this.#epoch = epoch
    this.#isEstablished = isEstablished
  }

  /** Queues everything that the learner lacks, then NEWLEADER. Later proposals and commits follow. */
  begin(handler: LearnerHandler): void {
    const { ports, window } = this.#parts
    const { isQuorate, peerLastZxid } = handler
    // An Apache learner does not verify a truncation point.
    const after = (isQuorate ? window.evictedForkOf(peerLastZxid) : undefined) ?? peerLastZxid
    if (after >= window.floor) return this.#begin(handler, undefined, after)
    // The learner waits as it does for a snapshot.
    handler.cancelSnapshot = () => {}
    surveyLog(ports.ledger, after, (log) => {
      handler.cancelSnapshot = undefined
      if (!handler.isGone) this.#begin(handler, log, after)
    })
  }

  /** @param after the learner's last zxid, or an earlier one to which it must truncate its log */
  #begin(handler: LearnerHandler, log: OlderLog | undefined, after: Zxid): void {
    const { options, ports, window } = this.#parts
    const plan = planSync({
      peerLastZxid: handler.peerLastZxid,
      forkZxid: after < handler.peerLastZxid ? after : undefined,
      window,
      isSnapshotForced: options.forceSnapshotSync,
      verifiesTruncation: handler.isQuorate,
      mayKeepOutstanding: this.#mayKeepOutstanding(handler),
      isDiskAllowed: log !== undefined && this.#isDiskAllowed(handler, log, after),
    })
    // The other plans can take the learner back to this server's last commit, which would erase what it has committed early.
    if (plan.kind !== 'diff' && this.#offers?.mayBeAhead(handler.serverId) === true) {
      codeProbe('zab.sync-waits-for-early-commit')
      ports.clock.after(offerRecheckMs, () => {
        if (!handler.isGone) this.begin(handler)
      })
      return
    }
    switch (plan.kind) {
      case 'diff':
      case 'trunc':
        this.#report(handler, plan)
        return this.#sendFromWindow(handler, plan)
      case 'diff-from-disk':
        return this.#sendFromDisk(handler, plan, log!)
      case 'snap':
        this.#report(handler, plan)
        if (!this.#shouldDelaySnapshot(handler)) return this.#sendSnapshot(handler)
        ports.clock.after(options.tickTimeMs, () => this.#sendSnapshot(handler))
    }
  }

  /** The log on disk had a gap for this learner, so it gets a snapshot when it reconnects. */
  logHadGap(serverId: number): void {
    this.#needingSnapshot.add(serverId)
  }

  #isDiskAllowed({ serverId }: LearnerHandler, log: OlderLog, after: Zxid): boolean {
    const { options, window, logSync } = this.#parts
    if (this.#needingSnapshot.has(serverId)) return false
    return maySendLog({ options, log, window, durable: logSync.durable }, after)
  }

  /** Whether the learner may keep outstanding proposals. It has applied them, so a reconfiguration among them would be active too early. */
  #mayKeepOutstanding({ isQuorate, isObserver }: LearnerHandler): boolean {
    const { committed, lastSeen } = this.#parts.ports.memberships
    return isQuorate && !isObserver && lastSeen.version <= committed.version
  }

  #sendFromWindow(
    handler: LearnerHandler,
    plan: SyncPlan & { readonly kind: 'diff' | 'trunc' },
  ): void {
    const type = plan.kind === 'diff' ? PacketType.diff : PacketType.trunc
    handler.feed.send(type, plan.zxid)
    this.#sendRest(handler, plan.sendAfter)
  }

  #sendFromDisk(
    handler: LearnerHandler,
    plan: SyncPlan & { readonly kind: 'diff-from-disk' },
    log: OlderLog,
  ): void {
    const { window } = this.#parts
    const reader = log.readAfter(plan.sendAfter)
    this.#report(handler, reader === undefined ? { kind: 'snap' } : plan)
    if (reader === undefined) return this.#sendSnapshot(handler)
    if (plan.sendAfter < handler.peerLastZxid) handler.feed.send(PacketType.trunc, plan.sendAfter)
    else handler.feed.send(PacketType.diff, plan.zxid)
    codeProbe('zab.log-transfer-begins')
    const last = window.floor
    handler.feed.awaitBulkTransfer()
    this.#sendRest(handler, last)
    handler.feed.begin({ kind: 'log', reader, last })
  }

  /**
   * Whether to delay the snapshot, because it may soon get a better zxid (see {@link #zxidOf}). The delay is short, because the leader may
   * need this learner to become established.
   */
  #shouldDelaySnapshot({ isQuorate, peerLastZxid }: LearnerHandler): boolean {
    const { window } = this.#parts
    return !isQuorate && peerLastZxid > window.lastDelivered && !this.#isEstablished()
  }

  #sendSnapshot(handler: LearnerHandler): void {
    if (handler.isGone) return
    // Send nothing until the snapshot is open: it will include everything committed by then.
    handler.phase = 'awaits-sync'
    const opening = openImageFor(handler, this.#parts.ports.ledger, (image) => {
      handler.cancelSnapshot = undefined
      if (handler.isGone) image.close()
      else this.#sendOpenSnapshot(handler, image)
    })
    if (handler.phase === 'awaits-sync' && !handler.isGone)
      handler.cancelSnapshot = () => opening.cancel()
  }

  #sendOpenSnapshot(handler: LearnerHandler, image: StateImage): void {
    handler.feed.send(PacketType.snap, this.#zxidOf(image, handler))
    handler.feed.awaitBulkTransfer()
    this.#sendRest(handler, image.zxid)
    handler.feed.begin({ kind: 'image', image, hasTail: handler.acceptsOutcomes })
  }

  /**
   * An Apache learner keeps its old log, and at its next start replays the entries after the snapshot's zxid. So if it is ahead of this
   * server, the snapshot is labelled with the start of this epoch, which is after all those entries, as an Apache leader does. Until this
   * leader is established, that label would claim too much: another leader could still start with a different ledger.
   */
  #zxidOf({ zxid }: StateImage, { isQuorate, peerLastZxid }: LearnerHandler): Zxid {
    return isQuorate || peerLastZxid <= zxid || !this.#isEstablished()
      ? zxid
      : Math.max(zxid, makeZxid(this.#epoch, 0))
  }

  /**
   * Compatibility: an Apache leader sends outstanding proposals before NEWLEADER to every learner. Apache followers up to 3.9.2 then drop
   * them, fail at their COMMIT, and fail the same way after reconnecting (ZOOKEEPER-4394). Quorate sends them to Apache followers after
   * NEWLEADER.
   */
  #sendRest(handler: LearnerHandler, after: Zxid): void {
    const { window, ports } = this.#parts
    if (isSimulated()) {
      const erasesOffer = after < handler.peerLastZxid && this.#offers?.mayBeAhead(handler.serverId)
      assertInvariant(erasesOffer !== true, 'a synchronisation erases no early commit')
      assertInvariant(after <= window.lastZxid, 'a learner keeps nothing that this server lacks')
      assertInvariant(after >= window.floor, 'the window continues what the learner has')
    }
    handler.feed.sendWindow(window.deliveredAfter(after), (it) => handler.feed.sendCommitted(it))
    handler.syncedTo = Math.max(after, window.lastDelivered)
    handler.beginPhase('syncing')
    if (handler.isQuorate) this.#sendOutstanding(handler)
    const membership = utf8Encode(ports.memberships.lastSeen.text)
    handler.feed.send(PacketType.newLeader, makeZxid(this.#epoch, 0), membership)
    if (!handler.isQuorate) this.#sendOutstanding(handler)
  }

  #sendOutstanding(handler: LearnerHandler): void {
    const { window } = this.#parts
    if (!handler.isObserver)
      for (const proposal of window.after(handler.syncedTo)) handler.sendProposal(proposal)
  }

  #report({ serverId, peerLastZxid }: LearnerHandler, plan: SyncPlan): void {
    const { kind } = plan
    const { lastDelivered, outstandingCount } = this.#parts.window
    this.#parts.ports.report({
      level: 'info',
      code: 'LEARNER_SYNC',
      message: `synchronising server ${serverId} from zxid 0x${peerLastZxid.toString(16)} using ${kind}`,
      fields: {
        serverId,
        kind,
        peerLastZxid,
        lastDelivered,
        outstandingCount,
        ...(plan.kind === 'snap' ? {} : { zxid: plan.zxid }),
      },
    })
  }
}
