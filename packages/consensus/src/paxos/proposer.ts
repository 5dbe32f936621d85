/**
 * The proposer in phase 1: preparing → fetching (if another log is better) → adopting. It then leads, and runs only phase 2.
 *
 * 1. It adopts one whole log: the one accepted in the highest ballot, and among those the longest. Logs are never merged slot by slot,
 *    because a transaction is valid only after exactly the ones that it was computed on.
 * 2. It needs promises from a majority of the configuration in that log.
 * 3. Adopted entries keep their bytes and their zxids.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { newClusterId } from '../engine/hard-state.ts'
import type { EngineState } from '../engine/engine.ts'
import type { Member, Membership } from '../quorum/membership.ts'
import { Poll } from '../replication/election/poll.ts'
import { candidacyLimitMs } from '../replication/election/timing.ts'
import {
  type Answer,
  hasBetterLog,
  QuestionKind,
  type ServerState,
} from '../replication/network/messages.ts'
import type { Activity, CampaignParts, Server } from '../replication/protocol.ts'
import type { Acceptor } from './acceptor.ts'
import { LogFetch } from './log-fetch.ts'

export class Proposer implements Activity {
  readonly #server: Server
  readonly #acceptor: Acceptor
  readonly #parts: CampaignParts
  readonly #promisedIds = new Set<number>()
  /** The servers that have been asked. */
  readonly #memberById = new Map<number, Member>()
  #best: {
    readonly serverId: number
    readonly promise: ServerState
    readonly membership: Membership
  }
  #poll: Poll | undefined
  /** Other servers wait for the winner's last write until then, so a disk that hangs does not block them. */
  #claimsUntilMs = -Infinity
  #fetch: LogFetch | undefined

  constructor(server: Server, acceptor: Acceptor, parts: CampaignParts) {
    this.#server = server
    this.#acceptor = acceptor
    this.#parts = parts
    this.#best = {
      serverId: server.options.serverId,
      promise: server.describe(),
      membership: server.configurations.latest,
    }
  }

  /** `leading` during a log fetch: the fetch changes the tree, so read-only clients must no longer be served. */
  get state(): EngineState {
    return this.#fetch === undefined ? 'looking' : 'leading'
  }

  get isCampaigning(): boolean {
    if (this.#server.ports.clock.nowMs < this.#claimsUntilMs) return true
    return this.#poll?.isOpen === true || this.#fetch?.isProgressing === true
  }

  start(): void {
    this.#acceptor.prepare(this.#server.options.serverId, this.#parts.epoch, () => this.#prepare())
  }

  turnEnded(): void {
    this.#server.log.syncs.request()
  }

  end(): void {
    this.#fetch?.end()
  }

  /** Phase 1a. */
  #prepare(): void {
    const { options } = this.#server
    const { life, lost, lostCount } = this.#parts
    if (life.isOver) return
    this.#poll = new Poll(this.#server, {
      life,
      kind: QuestionKind.vote,
      limitMs: candidacyLimitMs(options),
      lostCount,
      answered: (from, answer) => this.#answered(from, answer),
      ended: lost,
    })
    this.#promised(options.serverId)
  }

  #answered(from: number, { isGranted, sender: promise }: Answer): void {
    const { configurations } = this.#server
    if (promise.epoch > this.#parts.epoch || promise.leaderId !== -1) return this.#parts.lost()
    if (!isGranted) return
    if (hasBetterLog(promise, this.#best.promise)) {
      const membership = configurations.parse(promise.membership) ?? configurations.latest
      this.#best = { serverId: from, promise, membership }
    }
    this.#promised(from)
  }

  #promised(serverId: number): void {
    const { membership, promise, serverId: sourceId } = this.#best
    this.#promisedIds.add(serverId)
    for (const member of membership.memberById.values()) this.#memberById.set(member.id, member)
    this.#poll!.askVoters(membership)
    if (!membership.quorums.isQuorum((id) => this.#promisedIds.has(id))) return
    this.#poll!.close()
    // Logs that end with the same zxid are equal.
    if (promise.lastZxid === this.#server.log.lastZxid) return this.#adopted()
    const { life, epoch: ballot, lost } = this.#parts
    const source = this.#memberById.get(sourceId)!
    assertInvariant(this.#fetch === undefined, 'a proposer adopts one log', ballot)
    codeProbe('paxos.log-fetch-begins')
    this.#fetch = new LogFetch(this.#server, {
      life,
      ballot,
      source,
      port: sourceId === this.#parts.blockedId ? 'election' : 'quorum',
      lastZxid: promise.lastZxid,
      fetched: () => this.#adopted(),
      failed: lost,
    })
    this.#fetch.start()
  }

  /** The adopted log is durable, so this server's own acceptor accepts it. */
  #adopted(): void {
    const { state, ports, log } = this.#server
    const { lastZxid } = this.#best.promise
    assertInvariant(log.lastZxid === lastZxid, 'the best log is adopted whole', lastZxid)
    if (isSimulated()) assertInvariant(log.syncs.durable === lastZxid, 'an adopted log is durable')
    const known = state.identity.isClusterFinal
      ? state.current.clusterId
      : this.#best.promise.clusterId
    const clusterId = known === '' ? newClusterId(() => ports.random()) : known
    const isStored = clusterId === state.current.clusterId
    state.update({ clusterId, acceptedEpoch: this.#parts.epoch })
    // The other acceptors store the ballot at the same time. The leader counts no acceptance until its own is on disk.
    if (isStored) return this.#parts.won()
    this.#claimsUntilMs = ports.clock.nowMs + 2 * state.voteMs
    state.whenDurable(this.#parts.won)
  }
}
