/**
 * What must hold in every run of an ensemble, checked at every step:
 *
 * 1. An epoch has one leader.
 * 2. All deliver the same transactions in the same order; what was delivered anywhere a later leader has from its start.
 * 3. What a leader delivers, and what it starts with, is on the disks of a quorum; so is the epoch that it starts with.
 * 4. A leader that is confirmed, or a learner whose sync is answered, has everything that was delivered anywhere before it asked.
 */
import assert from 'node:assert/strict'
import type { Proposal, Term } from '../../src/engine/terms.ts'
import type { QuorumSystem } from '../../src/quorum/quorum-system.ts'
import { zxidText } from './memory-ledger.ts'
import type { MemoryEnsemble } from './memory-ensemble.ts'
import type { MemoryServer } from './memory-server.ts'

export class Agreement {
  /** What was delivered in terms, by all servers together. */
  readonly order: Proposal[] = []
  confirmations = 0
  syncs = 0
  readonly #world: () => MemoryEnsemble
  readonly #leaderByEpoch = new Map<number, number>()
  /** For each unanswered sync of a learner, the number of transactions delivered when it asked. */
  readonly #askedBySync = new Map<number, number[]>()

  /** What each server had promised and logged when it last lost its disk. */
  readonly #lostById = new Map<number, { readonly epoch: number; readonly zxid: number }>()

  constructor(world: () => MemoryEnsemble) {
    this.#world = world
  }

  /** A leader may still count what the server had acknowledged. */
  diskLost({ id }: MemoryServer): void {
    if (this.#world().consensus !== undefined)
      this.#lostById.set(id, { epoch: this.#epochAt(id), zxid: this.#durableAt(id) })
  }

  termStarted(server: MemoryServer, term: Term): void {
    const { id, ledger } = server
    this.#askedBySync.set(id, [])
    if (term.role === 'leading') this.#leadingStarted(server, term.epoch)
    else
      assert.ok(
        ledger.applied.length <= this.order.length,
        `server ${id} has applied what nobody delivered`,
      )
    const common = Math.min(this.order.length, ledger.applied.length)
    for (let at = 0; at < common; at++) this.#sameAt(server, at, ledger.applied[at])
    // What a leader starts with is delivered by that.
    if (term.role === 'leading') this.order.push(...ledger.applied.slice(this.order.length))
  }

  delivered(server: MemoryServer, proposal: Proposal): void {
    const at = server.ledger.applied.length - 1
    if (at < this.order.length) this.#sameAt(server, at, proposal)
    else {
      assert.equal(at, this.order.length, `server ${server.id} skips what was delivered`)
      this.order.push(proposal)
    }
    if (server.term?.role === 'leading') this.#onQuorum(server, proposal.zxid)
  }

  /** A leader asks for proof that it leads. */
  confirm(server: MemoryServer): void {
    const { term } = server
    if (term?.role !== 'leading') return
    const deliveredBefore = this.order.length
    term.confirmLeadership(() => {
      this.confirmations++
      assert.equal(server.term, term)
      this.#isUpToDate(server, deliveredBefore, 'is confirmed')
    })
  }

  /** A learner has asked for a sync. */
  syncAsked(server: MemoryServer): void {
    this.#askedBySync.get(server.id)?.push(this.order.length)
  }

  syncAnswered(server: MemoryServer): void {
    this.syncs++
    const deliveredBefore = this.#askedBySync.get(server.id)?.shift()
    assert.ok(deliveredBefore !== undefined, `server ${server.id} asked for no sync`)
    this.#isUpToDate(server, deliveredBefore, 'has its sync answered')
  }

  #isUpToDate(server: MemoryServer, deliveredBefore: number, what: string): void {
    const { length } = server.ledger.applied
    assert.ok(
      length >= deliveredBefore,
      `server ${server.id} ${what} with ${length} transactions; ${deliveredBefore} were delivered before it asked`,
    )
  }

  #leadingStarted(server: MemoryServer, epoch: number): void {
    const { id, ledger } = server
    const before = this.#leaderByEpoch.get(epoch)
    assert.ok(before === undefined, `epoch ${epoch} has the leaders ${before} and ${id}`)
    this.#leaderByEpoch.set(epoch, id)
    assert.ok(
      ledger.applied.length >= this.order.length,
      `leader ${id} of epoch ${epoch} lacks what was delivered`,
    )
    const { lastZxid } = ledger
    this.#onQuorum(server, lastZxid)
    assert.ok(
      this.#quorumsOf(server).isQuorum((it) => this.#epochAt(it) >= epoch),
      `the epoch ${epoch} is not on a quorum of disks`,
    )
  }

  #onQuorum(server: MemoryServer, zxid: number): void {
    assert.ok(
      this.#quorumsOf(server).isQuorum((id) => this.#durableAt(id) >= zxid),
      `leader ${server.id} delivers ${zxidText(zxid)}, which is not on a quorum of disks`,
    )
  }

  /** In Raft and Paxos a configuration counts as soon as it is logged. */
  #quorumsOf({ committed, lastSeen }: MemoryServer): QuorumSystem {
    const countsLogged = this.#world().consensus !== undefined
    return (countsLogged && lastSeen.version > committed.version ? lastSeen : committed).quorums
  }

  #epochAt(id: number): number {
    const ledger = this.#world().serverById.get(id)?.ledger
    return Math.max(
      ledger?.hardState?.epoch ?? ledger?.currentEpoch ?? 0,
      this.#lostById.get(id)?.epoch ?? 0,
    )
  }

  #durableAt(id: number): number {
    return Math.max(
      this.#world().serverById.get(id)?.ledger.durableZxid ?? -1,
      this.#lostById.get(id)?.zxid ?? -1,
    )
  }

  #sameAt(server: MemoryServer, at: number, proposal: Proposal): void {
    assert.equal(
      zxidText(proposal.zxid),
      zxidText(this.order[at].zxid),
      `server ${server.id} at ${at}`,
    )
    assert.deepEqual(proposal.bytes, this.order[at].bytes)
  }
}
