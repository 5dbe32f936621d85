/**
 * Handles the transactions that a learner receives from its leader: appends them to the log and the window, acknowledges them once they are
 * durable, and delivers them when they are committed.
 *
 * 1. Each transaction must follow the previous one without a gap, or the connection is closed (ZOOKEEPER-4925).
 * 2. Commits are delivered in order, oldest outstanding proposal first.
 * 3. A packet's zxid must match the one in its transaction's header. Otherwise a restart would load a different ledger. The
 *    transaction must also be well formed, or it would stop this server at every start.
 * 4. Between Quorate servers, an ACK or a COMMIT also covers all earlier transactions (PeerCapability.cumulative).
 * 5. A transaction is acknowledged only when it is durable, and only after NEWLEADER has been acknowledged (ZOOKEEPER-4685).
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { epochOf, makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { Proposal } from '../../engine/terms.ts'
import type { Membership } from '../../quorum/membership.ts'
import { membershipInNode, parseMembership } from '../../quorum/parse-membership.ts'
import { isCommittedEarly } from '../../parts/leading/commit-offers.ts'
import { directlyFollows, membershipTextIn, zxidIn } from '../../parts/log/txn-bytes.ts'
import type { RoleParts } from '../role-parts.ts'

export interface LearnedLedgerOwner {
  /** Nothing more is delivered. */
  readonly life: { readonly isOver: boolean }
  deliver(proposal: Proposal): void
  sendAck(zxid: Zxid): void
  /**
   * The leader has sent something invalid.
   * @param hasGap whether transactions that this server lacks are missing or unusable
   */
  broken(code: LogCode, reason: string, hasGap?: boolean): void
}

export class LearnedLedger {
  readonly #parts: RoleParts
  readonly #owner: LearnedLedgerOwner
  /** Whether the leader accepts cumulative ACKs and sends cumulative COMMITs. */
  isCumulative = false
  /** Bytes logged since the last fsync completed. They wait in memory for the next one. */
  waitingBytes = 0
  /** The leader's latest commit offer. */
  offeredZxid: Zxid = -1
  /** Everything up to here has been acknowledged; undefined before the leader is accepted. */
  #ackedZxid: Zxid | undefined

  constructor(parts: RoleParts, owner: LearnedLedgerOwner) {
    this.#parts = parts
    this.#owner = owner
  }

  /** Appends a proposal to the log and the window. */
  log(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    const { window, ports } = this.#parts
    const last = ports.ledger.lastZxid
    // A proposal may arrive twice if it was made around the time when the synchronisation was planned.
    if (zxid <= last) return
    const isNext = directlyFollows(zxid, last)
    if (!isNext || start < 0)
      return this.#owner.broken(
        'PROPOSAL_GAP',
        `proposal ${hex(zxid)} does not directly follow the last logged transaction, ${hex(last)}`,
        true,
      )
    const own = zxidIn(bytes, start, end)
    if (own !== zxid)
      return this.#owner.broken(
        'PROPOSAL_MISLABELLED',
        `proposal ${hex(zxid)} contains ${own === undefined ? 'no transaction' : `transaction ${hex(own)}`}`,
      )
    if (!ports.isWellFormed(bytes, start, end))
      return this.#owner.broken('LEADER_BROKEN', `proposal ${hex(zxid)} is malformed`, true)
    const text = membershipTextIn(bytes, start, end)
    if (text !== undefined && !this.#acceptMembership(text)) return
    ports.ledger.append(window.push(zxid, bytes, start, end))
    this.#parts.logSync.delay.appended(bytes, start)
    this.waitingBytes += end - start
    ports.host.requestTurnEnd()
  }

  /** Handles a COMMIT. */
  commit(zxid: Zxid): void {
    const { window } = this.#parts
    for (
      let head = window.head;
      this.isCumulative && !this.#owner.life.isOver;
      head = window.head
    ) {
      if (head === undefined || head.zxid >= zxid) break
      this.commitOne(head.zxid)
    }
    if (!this.#owner.life.isOver) this.commitOne(zxid)
  }

  /** Delivers this transaction, which must be the next one. */
  commitOne(zxid: Zxid): void {
    const { window, ports } = this.#parts
    if (zxid <= window.lastDelivered) return
    const head = window.head?.zxid
    if (head !== zxid) {
      const next =
        head === undefined ? 'no proposal is outstanding' : `the next proposal is ${hex(head)}`
      return this.#owner.broken(
        'COMMIT_OUT_OF_ORDER',
        `received a COMMIT for ${hex(zxid)}, but ${next}`,
      )
    }
    this.#deliver(window.deliverNext())
    ports.host.requestTurnEnd()
  }

  /** Delivers what the leader has offered and this server has acknowledged. */
  commitEarly(): void {
    const { window, logSync } = this.#parts
    const acked = this.#ackedZxid ?? -1
    while (!this.#owner.life.isOver && isCommittedEarly(window.head, this.offeredZxid, acked)) {
      const { zxid } = window.head!
      assertInvariant(zxid <= this.offeredZxid, 'only an offered proposal is committed early')
      assertInvariant(zxid <= logSync.durable, 'only a durable proposal is committed early')
      this.commitOne(zxid)
    }
  }

  /** Logs and delivers a transaction that is already committed, which is how observers receive them. */
  inform(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.log(zxid, bytes, start, end)
    if (this.#parts.window.lastZxid >= zxid) this.commitOne(zxid)
  }

  /** The leader is accepted: from now on, its proposals after `zxid` are acknowledged as soon as they are durable. */
  acknowledgeFrom(zxid: Zxid): void {
    assertInvariant(this.#ackedZxid === undefined, 'a leader is accepted once')
    this.#ackedZxid = zxid
    this.#acknowledge()
  }

  /** An fsync of the log has completed. */
  synced(): void {
    this.waitingBytes = 0
    this.#acknowledge()
  }

  #acknowledge(): void {
    if (this.#ackedZxid === undefined) return
    const before = this.#ackedZxid
    const { durable } = this.#parts.logSync
    if (durable <= before) return
    assertInvariant(
      durable <= this.#parts.ports.ledger.lastZxid,
      'only logged proposals are acknowledged',
      durable,
    )
    this.#ackedZxid = durable
    if (this.isCumulative) return this.#owner.sendAck(durable)
    // These zxids are in the leader's epoch, whose counter has no gaps. The window may have dropped them if a quorum has already committed
    // them.
    const first = Math.max(before, makeZxid(epochOf(durable), 0)) + 1
    for (let zxid = first; zxid <= durable; zxid++) this.#owner.sendAck(zxid)
  }

  /**
   * Records a membership that the leader has proposed. It counts in elections from now on, and may soon become active.
   * @returns undefined if reconfiguration is disabled, or if the text cannot be parsed, which is reported to the owner
   */
  recordProposed(text: string): Membership | undefined {
    const { ports, options } = this.#parts
    if (!options.reconfigEnabled) return undefined
    try {
      const membership = parseMembership(text)
      ports.memberships.setLastSeen(membership)
      return membership
    } catch (error) {
      const { message } = error as Error
      this.#owner.broken('LEADER_BROKEN', `cannot parse the leader's configuration: ${message}`)
      return undefined
    }
  }

  /**
   * A failure to apply a logged and acknowledged transaction must not be mistaken for a malformed packet: this server would continue under
   * the next leader without that transaction.
   * @throws Error, never a JuteError, so that the server stops
   */
  #deliver(proposal: Proposal): void {
    if (isSimulated()) assertInvariant(!this.#owner.life.isOver, 'an ended role delivers nothing')
    try {
      this.#owner.deliver(proposal)
    } catch (cause) {
      throw new Error(`cannot apply committed transaction ${hex(proposal.zxid)}`, {
        cause,
      })
    }
  }

  /** @returns false if the proposed membership is needed but cannot be parsed */
  #acceptMembership(text: string): boolean {
    if (!this.#parts.options.reconfigEnabled) return true
    this.#activatePrevious()
    return this.recordProposed(text) !== undefined
  }

  /**
   * A leader proposes a membership only when the previous one is active. This server may have missed that activation while it waited to be
   * synchronised, and the new proposal may be lost. With a still older membership, this server could then elect a second leader.
   */
  #activatePrevious(): void {
    const { ports, activated } = this.#parts
    const { committed, lastSeen } = ports.memberships
    const isInState = membershipInNode(ports.ledger.membershipText)?.version === lastSeen.version
    if (!isInState || lastSeen.version <= committed.version) return
    ports.memberships.setCommitted(lastSeen)
    ports.host.membershipChanged(lastSeen.text)
    activated(lastSeen)
  }
}

function hex(zxid: Zxid): string {
  return `0x${zxid.toString(16)}`
}
