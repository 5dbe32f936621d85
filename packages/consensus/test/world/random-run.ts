/**
 * One random run of an ensemble: crashes that lose what was not synced, lost disks of servers that don't vote, cut connections, torn
 * chunks, random delays, snapshots that purge the log, changes of the membership. When the faults are over it must serve again.
 */
import assert from 'node:assert/strict'
import type { ConsensusName } from '../../src/engine/engine.ts'
import type { LearnerTerm } from '../../src/engine/terms.ts'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Agreement } from './agreement.ts'
import { MemoryEnsemble } from './memory-ensemble.ts'
import { membershipOf, serverLine } from './memberships.ts'
import type { MemoryServer } from './memory-server.ts'
import { Prng } from '../../../simulator/src/prng.ts'

export interface RunFigures {
  readonly delivered: number
  readonly terms: number
  readonly confirmations: number
  readonly syncs: number
  readonly reconfigurations: number
  readonly syncsByKind: ReadonlyMap<string, number>
}

export class RandomRun {
  readonly #prng: Prng
  readonly #agreement: Agreement
  readonly #world: MemoryEnsemble
  readonly #servers: readonly MemoryServer[]
  readonly #isReconfiguring: boolean
  readonly #hasObserverMasters: boolean
  /** The probability that a round draws from all actions, including faults, instead of only writing. */
  readonly #faultShare: number
  readonly #syncsByKind = new Map<string, number>()
  #terms = 0
  #reconfigurations = 0

  /** @param consensus by default a bare `ZabEngine` runs */
  constructor(seed: number, consensus?: ConsensusName) {
    this.#prng = new Prng(`${seed}`)
    const random = (): number => this.#prng.next()
    const isTorn = random() < 0.3
    const agreement = new Agreement(() => world)
    const world: MemoryEnsemble = new MemoryEnsemble({
      consensus,
      random,
      delayMs: () => (random() < 0.05 ? this.#prng.below(150) : this.#prng.below(5)),
      diskDelayMs: () => (random() < 0.2 ? this.#prng.below(120) : this.#prng.below(10)),
      splitAt: (length) => (isTorn ? this.#prng.below(length) : 0),
      observer: {
        termStarted: (id, term) => {
          this.#terms++
          agreement.termStarted(world.server(id), term)
        },
        delivered: (id, proposal) => agreement.delivered(world.server(id), proposal),
        hostCalled: (id, what) => {
          if (what === 'sync answered') agreement.syncAnswered(world.server(id))
        },
        membershipChanged: () => this.#reconfigurations++,
        reported: (_id, { code, fields }) => {
          if (code === 'LEARNER_SYNC') this.#countSync(String(fields?.['kind']))
        },
      },
    })
    this.#world = world
    this.#agreement = agreement
    this.#isReconfiguring = random() < 0.5
    this.#hasObserverMasters = consensus === undefined && random() < 0.5
    this.#faultShare = this.#prng.pick([1, 0.3])
    this.#servers = this.#addServers()
  }

  /** @throws Error if an invariant is violated */
  play(): RunFigures {
    for (const server of this.#servers) server.start()
    for (let round = 0; round < 120; round++) {
      this.#act()
      this.#world.run(this.#prng.below(120))
    }
    this.#settle()
    return {
      delivered: this.#agreement.order.length,
      terms: this.#terms,
      confirmations: this.#agreement.confirmations,
      syncs: this.#agreement.syncs,
      reconfigurations: this.#reconfigurations,
      syncsByKind: this.#syncsByKind,
    }
  }

  #countSync(kind: string): void {
    this.#syncsByKind.set(kind, (this.#syncsByKind.get(kind) ?? 0) + 1)
  }

  #addServers(): readonly MemoryServer[] {
    const voters = this.#prng.pick([[1], [1, 2, 3], [1, 2, 3, 4, 5]])
    const observers = this.#prng.pick([[], [8], [8, 9]])
    const nonMembers = this.#isReconfiguring ? this.#prng.pick([[], [10], [10, 11]]) : []
    const membership = membershipOf({ voters, observers })
    const commitLogCount = this.#prng.pick([3, 500])
    const options = {
      commitLogCount,
      zxidCounterMax: this.#prng.pick([20, 0xffff_fffe]),
      reconfigEnabled: this.#isReconfiguring,
      standaloneEnabled: false,
      hasObserverMasters: this.#hasObserverMasters,
      forceSnapshotSync: this.#prng.chance(0.1),
    }
    const isImageLate = this.#prng.chance(0.5)
    return [...voters, ...observers, ...nonMembers].map((id) => {
      const server = this.#world.add(id, membership, options)
      server.ledger.recentCountMax = commitLogCount
      server.ledger.isImageLate = isImageLate
      server.ledger.sizes = { snapshotBytes: 100, logBytes: this.#prng.pick([20, 50]) }
      return server
    })
  }

  #act(): void {
    const a = this.#prng.pick(this.#servers)
    const b = this.#prng.pick(this.#servers)
    const chance = this.#prng.chance(this.#faultShare) ? this.#prng.next() : 1
    if (chance < 0.08 && a.isUp) a.crash()
    else if (chance < 0.2 && !a.isUp) a.start()
    else if (chance < 0.3 && a !== b) this.#world.cut(a.id, b.id)
    else if (chance < 0.48) this.#world.heal(a.id, b.id)
    else if (chance < 0.51) this.#world.leader?.crash()
    else if (chance < 0.55) this.#crashAtOnce()
    else if (chance < 0.57) this.#loseDisk(a)
    else if (chance < 0.6) this.#snapshot(a)
    else if (chance < 0.63) this.#isolateLeader()
    else if (chance < 0.68 && this.#isReconfiguring) this.#reconfigure()
    else if (chance < 0.71 && a !== b) this.#world.hold(a.id, b.id)
    else if (chance < 0.74) this.#world.release(a.id, b.id)
    else if (chance < 0.75) this.#silenceLeader()
    else if (chance < 0.82) for (const server of this.#servers) this.#agreement.confirm(server)
    else if (chance < 0.87) this.#sync(a)
    else for (const leader of this.#servers) this.#submit(leader)
  }

  #submit(leader: MemoryServer): void {
    for (let count = this.#prng.below(4); count >= 0 && leader.term?.role === 'leading'; count--)
      leader.submit(`${this.#world.nowMs}/${leader.id}/${count}`)
  }

  /** The leader proposes to at most one follower, and both crash with transactions that no other server has. */
  #isolateLeader(): void {
    const { leader } = this.#world
    if (leader === undefined) return
    const companion = this.#prng.pick(this.#servers)
    for (const other of this.#servers) if (other !== companion) this.#world.cut(leader.id, other.id)
    this.#submit(leader)
    this.#world.run(this.#prng.below(60))
    for (const server of [leader, companion]) if (server.isUp) server.crash()
    for (const other of this.#servers)
      if (this.#prng.chance(0.7)) this.#world.heal(leader.id, other.id)
    if (this.#prng.chance(0.5)) return
    // The others may have elected another leader, and have had no time to propose.
    this.#world.run(300 + this.#prng.below(300))
    for (const server of [leader, companion]) if (!server.isUp) server.start()
    this.#world.run(300 + this.#prng.below(300))
  }

  /** Holds back all traffic from the leader, or to it, without closing any connection. */
  #silenceLeader(): void {
    const { leader } = this.#world
    if (leader === undefined) return
    const isInputPaused = this.#prng.chance(0.5)
    for (const other of this.#servers)
      if (isInputPaused) this.#world.hold(other.id, leader.id)
      else this.#world.hold(leader.id, other.id)
  }

  /** A power failure: many servers crash at once, and most restart at once. */
  #crashAtOnce(): void {
    const struck = this.#servers.filter((it) => it.isUp && this.#prng.chance(0.8))
    for (const server of struck) server.crash()
    for (const server of struck) if (this.#prng.chance(0.7)) server.start()
  }

  /** The disk of a server that votes nowhere is replaced by an empty one. */
  #loseDisk(server: MemoryServer): void {
    const isVoter = this.#servers.some(
      ({ committed, lastSeen }) =>
        committed.quorums.isVoter(server.id) || lastSeen.quorums.isVoter(server.id),
    )
    if (isVoter && !this.#mayLoseVoter(server)) return
    if (server.isUp) server.crash()
    this.#agreement.diskLost(server)
    server.ledger.wipe()
  }

  /** A voter of Raft or Paxos may lose its disk if the others have theirs and are a majority without it. */
  #mayLoseVoter(server: MemoryServer): boolean {
    if (this.#world.consensus === undefined) return false
    const isIntact = (id: number): boolean =>
      id !== server.id && this.#world.server(id).ledger.hardState?.standing === 'member'
    return this.#servers.every(({ committed, lastSeen }) =>
      [committed, lastSeen].every(
        ({ quorums }) =>
          quorums.voterIds.length >= 3 &&
          quorums.voterIds.every((id) => id === server.id || isIntact(id)),
      ),
    )
  }

  /** Takes a snapshot of what is committed and durable, and purges the log up to there. */
  #snapshot({ term, ledger }: MemoryServer): void {
    const delivered = ledger.applied.at(-1)?.zxid
    if (term !== undefined && delivered !== undefined)
      ledger.takeSnapshot(Math.min(delivered, ledger.durableZxid))
  }

  #sync(server: MemoryServer): void {
    const { term } = server
    if (term === undefined || term.role === 'leading') return
    this.#agreement.syncAsked(server)
    const learning: LearnerTerm = term
    const body = new Uint8Array(0)
    learning.sync({ session: 1n as SessionId, cxid: 1, type: OpCode.sync, body, identities: [] })
  }

  #reconfigure(): void {
    const leaders = this.#servers.filter((it) => it.term?.role === 'leading')
    if (leaders.length === 0) return
    const leader = this.#prng.pick(leaders)
    const { id } = this.#prng.pick(this.#servers)
    const chance = this.#prng.next()
    if (chance < 0.4) leader.reconfigure({ joining: serverLine(id, 'participant') })
    else if (chance < 0.6) leader.reconfigure({ joining: serverLine(id, 'observer') })
    else if (chance < 0.8) leader.reconfigure({ leaving: `${id}` })
    else {
      const members = this.#servers.filter(() => this.#prng.chance(0.6))
      const lines = members.map((it) =>
        serverLine(it.id, this.#prng.chance(0.8) ? 'participant' : 'observer'),
      )
      leader.reconfigure({ newMembers: lines.join(',') })
    }
  }

  #settle(): void {
    const servers = this.#servers
    for (const a of servers)
      for (const b of servers) {
        this.#world.heal(a.id, b.id)
        this.#world.release(a.id, b.id)
      }
    for (const server of servers) if (!server.isUp) server.start()
    const isSettled = (): boolean =>
      servers.every((it) => it.term !== undefined) && this.#world.leader !== undefined
    this.#world.runUntil(isSettled)
    this.#world.run(3_000)
    this.#world.runUntil(isSettled)
    const { order } = this.#agreement
    const deliveredBefore = order.length
    let isConfirmed = false
    // The epoch's zxids may be used up: then another leader has to be asked.
    for (let attempt = 0; attempt < 3 && order.length === deliveredBefore; attempt++) {
      this.#world.runUntil(isSettled)
      const { leader } = this.#world
      leader?.submit('last')
      if (leader?.term?.role === 'leading')
        leader.term.confirmLeadership(() => {
          isConfirmed = true
        })
      this.#world.run(2_000)
    }
    assert.ok(order.length > deliveredBefore && isConfirmed, 'what is proposed is not delivered')
    this.#world.runUntil(() => servers.every((it) => it.ledger.applied.length === order.length))
  }
}
