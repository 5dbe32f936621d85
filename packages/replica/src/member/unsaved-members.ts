/**
 * Knows which members have data that would not survive a restart, and decides whether a leader must refuse writes (ADR 96).
 *
 * Such a member keeps its role, because its memory may hold the only copy. It notifies all members at every tick, so that a new leader
 * knows too. A leader accepts writes while the other connected voters are a quorum. Every commit then reaches at least one of them.
 */
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import { boolean, long, record } from '@quorate/protocol/jute/codec'
import {
  type Answerer,
  answererOf,
  type MemberLink,
  type QuestionType,
} from '../change-streams/peers/member-link.ts'

/**
 *     question = long serverId · boolean isUnsaved
 *     answer   = (empty)
 */
const notice: QuestionType<{ serverId: number; isUnsaved: boolean }, object> = {
  id: 7,
  question: record({ serverId: long, isUnsaved: boolean }),
  answer: record({}),
}

/** A notice lapses, because its sender may be restarted or repaired. This allows for several that are lost or late. */
const noticeTicks = 5

export interface UnsavedParts {
  readonly serverId: number
  readonly tickTimeMs: number
  readonly clock: { readonly monotonicMs: number }
  /** Undefined on a standalone server. */
  readonly memberships: Pick<MembershipStore, 'committed'> | undefined
  /** Whether this server's own data is unsaved. */
  readonly isUnsaved: () => boolean
  readonly learners: () => EngineStatus['learners']
  readonly linkMembers: () => readonly MemberLink[]
}

export class UnsavedMembers {
  readonly answerer: Answerer
  readonly #parts: UnsavedParts
  readonly #lapsesAtMsById = new Map<number, number>()
  /** The state that the other members were told last. */
  #wasUnsaved = false
  /** It is computed at most once per tick and notice, not for each write. */
  #refusesWrites: boolean | undefined

  constructor(parts: UnsavedParts) {
    this.#parts = parts
    this.answerer = answererOf(notice, ({ serverId, isUnsaved }, done) => {
      const lapsesAtMs = parts.clock.monotonicMs + noticeTicks * parts.tickTimeMs
      const isMember = parts.memberships?.committed.memberById.has(serverId) === true
      if (isUnsaved && isMember) this.#lapsesAtMsById.set(serverId, lapsesAtMs)
      else this.#lapsesAtMsById.delete(serverId)
      this.#refusesWrites = undefined
      done({})
    })
  }

  /** For a leader: whether a restart could lose a write that it accepted now. */
  get refusesWrites(): boolean {
    if (this.#lapsesAtMsById.size === 0 && !this.#wasUnsaved) return false
    return (this.#refusesWrites ??= !this.#hasSavedQuorum())
  }

  /** Whether the other voters are a quorum without those that have reported unsaved data. */
  get hasSavedPeers(): boolean {
    const { memberships, serverId } = this.#parts
    const isSaved = (id: number): boolean => id !== serverId && !this.#lapsesAtMsById.has(id)
    return memberships?.committed.quorums.isQuorum(isSaved) === true
  }

  /** Call this every half tick, and when this server's own state has changed. */
  review(): void {
    const { serverId, tickTimeMs, clock } = this.#parts
    const isUnsaved = this.#parts.isUnsaved()
    for (const [id, lapsesAtMs] of this.#lapsesAtMsById)
      if (clock.monotonicMs >= lapsesAtMs) this.#lapsesAtMsById.delete(id)
    this.#refusesWrites = undefined
    if (!isUnsaved && !this.#wasUnsaved) return
    this.#wasUnsaved = isUnsaved
    for (const link of this.#parts.linkMembers()) {
      link.ask(notice, { serverId, isUnsaved }, tickTimeMs, () => {})
      link.release()
    }
  }

  #hasSavedQuorum(): boolean {
    const { memberships, serverId } = this.#parts
    const fed = this.#parts.learners().filter(({ isFed }) => isFed)
    const isSaved = (id: number): boolean =>
      id === serverId
        ? !this.#wasUnsaved
        : !this.#lapsesAtMsById.has(id) && fed.some((it) => it.serverId === id)
    return memberships?.committed.quorums.isQuorum(isSaved) === true
  }
}
