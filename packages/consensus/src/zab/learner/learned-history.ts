/**
 * What a learner makes of the transactions that its leader sends: they go to the log and the window, are acknowledged once they are
 * durable, and delivered when they are committed.
 *
 * 1. A transaction follows the one before it without a gap, or the connection is given up (ZOOKEEPER-4925).
 * 2. What the leader commits is delivered in order, at the head of what is outstanding.
 * 3. A transaction is logged under the zxid that its own header has: under another one a restart would find another history.
 * 4. Between servers of this kind an ACK and a COMMIT stand for the transactions before theirs too (PeerCapability.cumulative).
 * 5. Nothing is acknowledged that is not durable, and nothing before the leader itself was accepted (ZOOKEEPER-4685).
 */
import {
  assertInvariant,
  counterOf,
  epochOf,
  makeZxid,
  readLong,
  txnHeaderLength,
  type Zxid,
} from '@quorate/protocol'
import type { LogCode } from '../../log-codes/log-codes.ts'
import type { Proposal } from '../../engine/terms.ts'
import type { Membership } from '../../quorum/membership.ts'
import { membershipInNode, parseMembership } from '../../quorum/parse-membership.ts'
import { membershipTextIn } from '../../parts/reconfig-txn.ts'
import type { RoleParts } from '../role-parts.ts'

/** Behind clientId and cxid. */
const headerZxidAt = 12

export interface LearnedHistoryOwner {
  /** Nothing more is delivered. */
  readonly isOver: boolean
  deliver(proposal: Proposal): void
  sendAck(zxid: Zxid): void
  /**
   * What the leader sent can't be followed.
   * @param hasHole it leaves out something that this server lacks
   */
  broken(code: LogCode, reason: string, hasHole?: boolean): void
}

export class LearnedHistory {
  readonly #parts: RoleParts
  readonly #owner: LearnedHistoryOwner
  /** The leader takes such ACKs, and sends such COMMITs. */
  isCumulative = false
  /** Logged since the last sync ended: they wait in memory for the next one. */
  waitingBytes = 0
  /** Everything up to here has been acknowledged; undefined before the leader is accepted. */
  #ackedZxid: Zxid | undefined

  constructor(parts: RoleParts, owner: LearnedHistoryOwner) {
    this.#parts = parts
    this.#owner = owner
  }

  /** Puts a proposal behind what is there. */
  log(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    const { window, ports } = this.#parts
    const last = ports.history.lastZxid
    // A proposal may come twice around the planning of a synchronisation.
    if (zxid <= last) return
    const isNext = zxid === last + 1 || (epochOf(zxid) > epochOf(last) && counterOf(zxid) === 1)
    if (!isNext || start < 0)
      return this.#owner.broken(
        'PROPOSAL_GAP',
        `proposal ${hex(zxid)} does not directly follow the last logged transaction, ${hex(last)}`,
        true,
      )
    const own = end - start < txnHeaderLength ? undefined : readLong(bytes, start + headerZxidAt)
    if (own !== zxid)
      return this.#owner.broken(
        'PROPOSAL_MISLABELLED',
        `proposal ${hex(zxid)} contains ${own === undefined ? 'no transaction' : `transaction ${hex(own)}`}`,
      )
    const text = membershipTextIn(bytes, start, end)
    if (text !== undefined && !this.#isTaken(text)) return
    ports.history.append(window.push(zxid, bytes, start, end))
    this.waitingBytes += end - start
    ports.host.requestTurnEnd()
  }

  /** Takes a COMMIT. */
  commit(zxid: Zxid): void {
    const { window } = this.#parts
    for (let head = window.head; this.isCumulative && !this.#owner.isOver; head = window.head) {
      if (head === undefined || head.zxid >= zxid) break
      this.commitOne(head.zxid)
    }
    if (!this.#owner.isOver) this.commitOne(zxid)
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

  /** A transaction that is committed already, as observers get them. */
  inform(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.log(zxid, bytes, start, end)
    if (this.#parts.window.lastZxid >= zxid) this.commitOne(zxid)
  }

  /** The leader is accepted: what it proposed after `zxid` is acknowledged as far as it is durable, now and later. */
  acknowledgeFrom(zxid: Zxid): void {
    this.#ackedZxid = zxid
    this.#acknowledge()
  }

  /** A sync of the log has ended. */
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
      durable <= this.#parts.ports.history.lastZxid,
      'only logged proposals are acknowledged',
      durable,
    )
    this.#ackedZxid = durable
    if (this.isCumulative) return this.#owner.sendAck(durable)
    // They are of the leader's epoch, whose counter has no gaps. The window may not have them any more: the others have committed them.
    const first = Math.max(before, makeZxid(epochOf(durable), 0)) + 1
    for (let zxid = first; zxid <= durable; zxid++) this.#owner.sendAck(zxid)
  }

  /**
   * The leader has proposed this membership: from here on it counts in elections, and it may be in force soon.
   * @returns undefined when reconfiguration is disabled, or the text can't be read and the owner was told
   */
  see(text: string): Membership | undefined {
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
   * A transaction that is logged, acknowledged and then can't be applied may not pass for a packet that can't be read: with the next
   * leader this server would go on without it.
   * @throws Error that is no JuteError, which ends the server
   */
  #deliver(proposal: Proposal): void {
    try {
      this.#owner.deliver(proposal)
    } catch (cause) {
      throw new Error(`cannot apply committed transaction ${hex(proposal.zxid)}`, {
        cause,
      })
    }
  }

  /** @returns whether the proposed membership can be read, or need not be */
  #isTaken(text: string): boolean {
    if (!this.#parts.options.reconfigEnabled) return true
    this.#putLastInForce()
    return this.see(text) !== undefined
  }

  /**
   * A leader proposes a membership when the one before is in force. This server may not know that yet, as the leader put it in force while
   * it waited to be synchronised; and the new one may be lost. With the one before that it could elect a leader beside the others'.
   */
  #putLastInForce(): void {
    const { ports, activated } = this.#parts
    const { committed, lastSeen } = ports.memberships
    const isInState = membershipInNode(ports.history.membershipText)?.version === lastSeen.version
    if (!isInState || lastSeen.version <= committed.version) return
    ports.memberships.setCommitted(lastSeen)
    ports.host.membershipChanged(lastSeen.text)
    activated(lastSeen)
  }
}

function hex(zxid: Zxid): string {
  return `0x${zxid.toString(16)}`
}
