/** What a member learns about the others for a transfer or a drain, by asking them. */
import { type GroupHealth, isWeighted, toleranceOf } from '@quorate/consensus/quorum/health'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import type { Ensemble } from '../../ensemble/ensemble.ts'
import { carefulAnswerMs, type NoAnswer } from '../../ensemble/peer-questions.ts'

/** The answer to the question `state`. */
export interface PeerState {
  readonly isDraining: boolean
  /** Absent without `quorate.leaderZone`. */
  readonly isPreferred?: boolean | undefined
  /** Only from the leader; see `ServerHealth.groups`. */
  readonly groups?: readonly GroupHealth[] | undefined
  /** Replaces `groups` if quorums are weighted. During an upgrade, a member of 0.9.0 would read that field as plain majorities. */
  readonly weightedGroups?: readonly GroupHealth[] | undefined
}

export function healthAnswerOf(
  groups: readonly GroupHealth[] | undefined,
): Pick<PeerState, 'groups' | 'weightedGroups'> {
  return groups?.some(isWeighted) === true ? { weightedGroups: groups } : { groups }
}

export type Presence = 'active' | 'draining' | NoAnswer

/** A stop waits for these answers, and an idle server must stop quickly. */
export const promptAnswerMs = 400

export class Peers {
  /** The members that were outside their `quorate.leaderZone` at the last {@link presenceOf}. */
  readonly outsideIds: Set<number> = new Set()
  readonly #ensemble: Ensemble

  constructor(ensemble: Ensemble) {
    this.#ensemble = ensemble
  }

  async presenceOf(serverId: number, timeoutMs: number = promptAnswerMs): Promise<Presence> {
    const state = await this.#stateOf(serverId, timeoutMs)
    if (typeof state === 'string') return state
    if (state.isPreferred === false) this.outsideIds.add(serverId)
    else this.outsideIds.delete(serverId)
    return state.isDraining ? 'draining' : 'active'
  }

  async survey(ids: Iterable<number>, timeoutMs?: number): Promise<ReadonlyMap<number, Presence>> {
    const entries = [...new Set(ids)].map(
      async (id) => [id, await this.presenceOf(id, timeoutMs)] as const,
    )
    return new Map(await Promise.all(entries))
  }

  /** Whether another member may accept this server's clients. It resolves with the first such answer. */
  mayTakeClients(): Promise<boolean> {
    return new Promise((resolve) => {
      const asked = this.#otherIds.map(async (id) => {
        const presence = await this.presenceOf(id)
        if (presence !== 'draining' && presence !== 'unreachable') resolve(true)
      })
      void Promise.all(asked).then(() => resolve(false))
    })
  }

  /**
   * Whether the voters that respond are a quorum, together with this server.
   * @param isElecting whether a server is known to run, although its quorum port is closed
   */
  async mayElect(timeoutMs: number, isElecting: (serverId: number) => boolean): Promise<boolean> {
    const presenceById = await this.survey(this.#otherIds, timeoutMs)
    return this.#ensemble.memberships.committed.quorums.isQuorum((id) =>
      presenceById.get(id) === 'unreachable' ? isElecting(id) : presenceById.get(id) !== 'silent',
    )
  }

  /** The health of all groups as the leader reports it, or undefined if it does not. */
  async groupsAt(leaderId: number): Promise<readonly GroupHealth[] | undefined> {
    const state = await this.#stateOf(leaderId, carefulAnswerMs)
    return typeof state === 'string' ? undefined : (state.groups ?? state.weightedGroups)
  }

  /** Which quorum is lost if this server stops, if any. Servers that drain or do not answer count as stopped. */
  async quorumLoss(groups: readonly GroupHealth[]): Promise<string | undefined> {
    const { serverId } = this.#ensemble.config
    const { committed } = this.#ensemble.memberships
    const others = groups.flatMap(({ inSync }) => inSync).filter((id) => id !== serverId)
    const presenceById = await this.survey(others, carefulAnswerMs)
    const isDraining = (id: number): boolean => presenceById.get(id) === 'draining'
    // The quorum port of an Apache ZooKeeper follower is closed, so an unreachable server may well be running.
    const stays = (id: number): boolean =>
      id !== serverId && !isDraining(id) && presenceById.get(id) !== 'silent'
    for (const group of groups) {
      const voters = new Set([...group.voters, ...(group.nextVoters ?? [])])
      if (!voters.delete(serverId)) continue
      const inSync = group.inSync.filter(stays)
      if (toleranceOf({ ...group, inSync }) >= 0) continue
      const missing = [...voters]
        .filter((id) => !inSync.includes(id))
        .map(
          (id) =>
            `server ${labelsIn(committed, id)} is ${isDraining(id) ? 'draining' : 'down or not in sync'}`,
        )
      const isInEveryQuorum = toleranceOf({ ...group, inSync: [...voters] }) < 0
      const cause =
        isWeighted(group) && isInEveryQuorum
          ? 'the weights and groups make this server part of every quorum'
          : missing.join(', and ') || 'it has fewer than three voters'
      const subject = groups.length === 1 ? 'the ensemble' : `group ${group.id}`
      return `If server ${labelsIn(committed, serverId)} stops, ${subject} loses its quorum: ${cause}.`
    }
    return undefined
  }

  get #otherIds(): number[] {
    const { memberships, config } = this.#ensemble
    return [...memberships.committed.memberById.keys()].filter((id) => id !== config.serverId)
  }

  async #stateOf(serverId: number, timeoutMs: number): Promise<PeerState | NoAnswer> {
    const answer = await this.#ensemble.questions.ask(serverId, { type: 'state' }, timeoutMs)
    return answer as PeerState | NoAnswer
  }
}
