import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Observation, ServiceDue } from '../../history/observation.ts'
import { unitOf } from '../../partitions/model/units.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

/** Time to notice a failure, for the kernel to repeat a connection request, and for the fixed waits of an election. */
const timersMs = 4_000
/**
 * An election with a synchronisation takes up to eleven consecutive fsyncs. That leaves room for three steps, such as opening a session and
 * writing, each of which may first wait for an fsync in flight.
 */
const syncCount = 17
/**
 * The first write to a data group takes six steps: the barrier that opens a follower's channel to the root group, the session, the two
 * transactions of its attachment, another barrier and the write.
 */
const dataGroupSyncCount = 6
/** An observer master synchronises its observers only once it serves, so their epoch and their snapshot come after the election. */
const relaySyncCount = 6
const roundTripCount = 40
/** On long links, Raft and Paxos can split the vote repeatedly (ADR 83). The bound has room for one split vote, and grows for two more. */
const splitVotes = { roundTripMsMin: 100, addedMs: 3_000, addedCountMax: 2 }

/**
 * Once a quorum can communicate, each of its servers completes writes within a bound that depends only on the delays of the disks and the
 * network, and on the number of split votes. The kind and the length of the preceding fault do not matter. The bound assumes the default
 * timeouts.
 */
export class ServiceRecovery implements Checker {
  readonly name = 'service-recovery'
  readonly reads: Checker['reads'] = [
    'serviceDue',
    'termStarted',
    'termEnded',
    'syncPlanned',
    'voteSent',
    'replied',
    'ended',
  ]
  /** By group and epoch. */
  readonly #candidatesByElection = new Map<string, Set<string>>()
  readonly #followers = new Set<string>()
  /** The observers that a follower has synchronised since service was due. */
  readonly #relayed = new Set<string>()
  #relayMs = 0
  #areLinksLong = false
  #writes: ServiceDue['writes'] = []
  #cause = ''
  #sinceUs = 0
  #boundMs = 0

  observe(observation: Observation, atUs: number): string | undefined {
    const waitedMs = Math.floor((atUs - this.#sinceUs) / usPerMs)
    const late = this.#writes.find(({ server }) => waitedMs > this.#boundMsOf(server))
    if (late !== undefined)
      return `${late.server} has completed no write to ${late.path} for ${waitedMs} ms after ${this.#cause}; the bound is ${this.#boundMsOf(late.server)} ms`
    if (observation.type === 'serviceDue') this.#begin(observation, atUs)
    else if (observation.type === 'termStarted') {
      if (observation.role === 'following') this.#followers.add(observation.server)
      else this.#followers.delete(observation.server)
    } else if (observation.type === 'termEnded') this.#followers.delete(observation.server)
    else if (observation.type === 'syncPlanned') {
      if (this.#followers.has(observation.server)) this.#relayed.add(observation.learner)
    } else if (observation.type === 'voteSent' && this.#areLinksLong) {
      const election = `${observation.group ?? 0} ${observation.epoch}`
      const candidates = this.#candidatesByElection.get(election) ?? new Set()
      this.#candidatesByElection.set(election, candidates.add(observation.candidate))
    } else if (observation.type === 'replied' && observation.err === ErrorCode.Ok) {
      const { client, operation } = observation
      if (operation?.type !== 'setData') return undefined
      this.#writes = this.#writes.filter((it) => it.client !== client || it.path !== operation.path)
    }
    return undefined
  }

  #begin({ writes, cause, syncMs, roundTripMs }: ServiceDue, atUs: number): void {
    this.#writes = writes
    this.#cause = cause
    this.#sinceUs = atUs
    this.#areLinksLong = roundTripMs >= splitVotes.roundTripMsMin
    this.#candidatesByElection.clear()
    this.#relayed.clear()
    const isPartitioned = writes.some(({ path }) => unitOf(path) !== undefined)
    const addedCount = isPartitioned ? dataGroupSyncCount : 0
    this.#boundMs = timersMs + (syncCount + addedCount) * syncMs + roundTripCount * roundTripMs
    // Partitioned servers have no observer masters, but follow in some groups and lead in others.
    this.#relayMs = isPartitioned ? 0 : relaySyncCount * syncMs
  }

  #boundMsOf(server: string): number {
    return this.#boundMs + this.#splitVotesMs + (this.#relayed.has(server) ? this.#relayMs : 0)
  }

  get #splitVotesMs(): number {
    const count = [...this.#candidatesByElection.values()].filter(({ size }) => size > 1).length
    return splitVotes.addedMs * Math.min(Math.max(count - 1, 0), splitVotes.addedCountMax)
  }
}
