/**
 * Finds out when this server carries its share of the data groups, so that an operator may stop another server.
 *
 * 1. The check runs at the start of each root term, and ends when it has passed. Later changes of replicas therefore never take a
 *    server out of service.
 * 2. A group without a leader delays the first check for a limited time only. Otherwise one lost group would make every server unready.
 */
import type { GroupHealth } from '@quorate/consensus/quorum/health'
import { Survey } from '../balancer/survey.ts'
import { Caller } from '../control/caller.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { Environment } from '../ports/environment.ts'
import type { Groups } from '../ports/groups.ts'
import { type EnsembleHealth, lacksReplica } from './ensemble-health.ts'

/**
 * - `loading`: since the start, its replicas have not yet all served.
 * - `catching-up`: a replica is not in sync with its group.
 * - `joining`: groups lack replicas, and this server is to get some of them.
 */
export type ReplicaState = 'loading' | 'catching-up' | 'joining' | 'ready'

export interface ReadinessParts {
  readonly environment: Environment
  readonly groups: Groups
  /** The data groups in which this server has a replica and should vote. */
  readonly ownGroups: () => readonly GroupId[]
  readonly rootLeaderId: () => number | undefined
}

/** `leaderless`: only groups without a leader stand in the way. */
type Verdict = 'passed' | 'leaderless' | 'failed'

const pollMs = { first: 20, most: 250 }
const leaderlessWaitMsMax = 10_000

export class ReplicaReadiness {
  readonly #parts: ReadinessParts
  readonly #survey: Survey
  #state: ReplicaState = 'loading'
  /** Defined during a root term. */
  #caller: Caller | undefined
  #isLoaded = false
  #hasBeenReady = false
  /** A group has lacked a replica that this server could provide. */
  #isAwaited = false
  #leaderlessSinceMs: number | undefined

  constructor(parts: ReadinessParts) {
    this.#parts = parts
    this.#survey = new Survey(parts)
  }

  get state(): ReplicaState {
    return this.#state
  }

  /** The stored replicas have loaded their data. Until then, this server may be the reason why a group has no leader. */
  loaded(): void {
    this.#isLoaded = true
  }

  /** Call this during a root term. It does nothing if the term has had its check. */
  check(): void {
    if (this.#caller !== undefined) return
    this.#caller = new Caller(this.#parts)
    void this.#run(this.#caller)
  }

  termEnded(): void {
    this.#caller?.cancel()
    this.#caller = undefined
    if (this.#state === 'ready') this.#state = 'catching-up'
  }

  async #run(caller: Caller): Promise<void> {
    for (let delayMs = pollMs.first; ; delayMs = Math.min(2 * delayMs, pollMs.most)) {
      const own = await this.#ownVerdict()
      const isServing = own === 'passed' || (own === 'leaderless' && this.#hasWaitedEnough)
      const shared = isServing && !this.#hasBeenReady ? await this.#leadersVerdict() : own
      if (this.#caller !== caller) return
      if (isServing) this.#state = this.#isAwaited ? 'joining' : 'catching-up'
      const verdict = worstOf([own, shared])
      if (verdict === 'passed' || (verdict === 'leaderless' && this.#hasWaitedEnough)) break
      if (verdict === 'leaderless' && this.#isLoaded)
        this.#leaderlessSinceMs ??= this.#parts.environment.clock.nowMs
      else if (own !== 'leaderless') this.#leaderlessSinceMs = undefined
      await caller.sleep(delayMs)
    }
    this.#state = 'ready'
    this.#hasBeenReady = true
    this.#isAwaited = false
  }

  get #hasWaitedEnough(): boolean {
    const { nowMs } = this.#parts.environment.clock
    return this.#hasBeenReady || nowMs - (this.#leaderlessSinceMs ?? nowMs) >= leaderlessWaitMsMax
  }

  /** Whether the local replicas serve. A leader's view may still be that of this server's previous process. */
  async #ownVerdict(): Promise<Verdict> {
    const { environment, ownGroups } = this.#parts
    const verdictOf = async (group: GroupId): Promise<Verdict> => {
      const own = await this.#survey.call(group, 'status', {}, environment.serverId)
      if (own.ok && own.value.leaderId !== undefined) return 'passed'
      return (await this.#survey.call(group, 'status', {})).ok ? 'failed' : 'leaderless'
    }
    return worstOf(await Promise.all(ownGroups().map(verdictOf)))
  }

  /** Whether the root group's leader counts this server, so that a ready server is part of the reported failure tolerance. */
  async #leadersVerdict(): Promise<Verdict> {
    const { environment, rootLeaderId, ownGroups } = this.#parts
    const { serverId } = environment
    const outcome = await this.#survey.call(rootGroup, 'health', {}, rootLeaderId() ?? serverId)
    if (!outcome.ok) return 'failed'
    const health: EnsembleHealth = outcome.value
    if (health.excluded.includes(serverId)) return 'passed'
    const [root, ...groups] = health.groups
    if (!root!.inSync.includes(serverId)) return 'failed'
    const lacking = groups.filter((group) => lacksReplica(health, group))
    this.#isAwaited ||= lacking.some(({ voters }) => !voters.includes(serverId))
    const own = ownGroups()
    const isBehind = ({ id, voters, inSync }: GroupHealth): boolean =>
      own.includes(id) && !(voters.includes(serverId) && inSync.includes(serverId))
    const open = [...groups.filter(isBehind), ...(this.#isAwaited ? lacking : [])]
    return worstOf(open.map(({ inSync }) => (inSync.length === 0 ? 'leaderless' : 'failed')))
  }
}

function worstOf(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes('failed')) return 'failed'
  return verdicts.includes('leaderless') ? 'leaderless' : 'passed'
}
