import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  type Electorate,
  electorateOf,
  isQuorum,
  reconfigurationIn,
} from '../../history/electorate.ts'
import type { Observation, Proposed } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

export interface VoterChangeBounds {
  /** How long a leader may take to notice that a server has gone. */
  readonly detectionMs: number
  /** How long an observer must have served before its promotion. */
  readonly servedMs: number
}

interface Term {
  readonly epoch: number
  readonly isLeading: boolean
  readonly startUs: number
  endUs: number
  appliedZxid: Zxid
}

/**
 * Judges each change of the voters when a leader proposes it. The evidence is what the servers did, not what the leader believes.
 *
 * 1. A quorum of the new voters serves under this leader, or did within the time that it takes to notice a failure.
 * 2. A new voter is one of those servers. It has been a member and has served for long enough, and has applied what the leader had
 *    applied one detection time before.
 */
export class VoterChanges implements Checker {
  readonly name = 'voter-changes'
  readonly reads: Checker['reads'] = [
    'membershipChanged',
    'syncPlanned',
    'termStarted',
    'termEnded',
    'serverEnded',
    'applied',
    'proposed',
  ]
  readonly #bounds: VoterChangeBounds
  readonly #termByServer = new Map<string, Term>()
  /** Each server's last period of service in each epoch. A partitioned leader may still count learners that are in a later epoch. */
  readonly #termsByEpoch = new Map<string, Map<number, Term>>()
  readonly #textByServer = new Map<string, string>()
  /** When each learner's synchronisation was planned. A leader counts a follower slightly before that follower starts to serve. */
  readonly #syncedAtUs = new Map<string, number>()
  /** When each transaction was first delivered, in order. */
  readonly #commits: { readonly zxid: Zxid; readonly atUs: number }[] = []

  constructor(bounds: VoterChangeBounds) {
    this.#bounds = bounds
  }

  observe(observation: Observation, atUs: number): string | undefined {
    switch (observation.type) {
      case 'membershipChanged':
        this.#textByServer.set(observation.server, observation.text)
        return undefined
      case 'syncPlanned':
        this.#syncedAtUs.set(observation.learner, atUs)
        return undefined
      case 'termStarted':
        this.#started(observation.server, {
          epoch: observation.epoch,
          isLeading: observation.role === 'leading',
          startUs: atUs,
          endUs: Infinity,
          appliedZxid: observation.lastZxid,
        })
        return undefined
      case 'termEnded':
      case 'serverEnded': {
        const term = this.#openTerm(observation.server)
        if (term !== undefined) term.endUs = atUs
        return undefined
      }
      case 'applied':
        this.#applied(observation.server, observation.zxid, atUs)
        return undefined
      case 'proposed':
        return this.#proposed(observation, atUs)
      default:
        return undefined
    }
  }

  #started(server: string, term: Term): void {
    const terms = this.#termsByEpoch.get(server) ?? new Map<number, Term>()
    this.#termsByEpoch.set(server, terms.set(term.epoch, term))
    this.#termByServer.set(server, term)
  }

  #openTerm(server: string): Term | undefined {
    const term = this.#termByServer.get(server)
    return term?.endUs === Infinity ? term : undefined
  }

  #applied(server: string, zxid: Zxid, atUs: number): void {
    const term = this.#openTerm(server)
    if (term === undefined) return
    term.appliedZxid = zxid
    if (zxid > (this.#commits.at(-1)?.zxid ?? 0)) this.#commits.push({ zxid, atUs })
  }

  #proposed({ server, zxid, txn }: Proposed, atUs: number): string | undefined {
    const leader = this.#openTerm(server)
    const next = leader?.isLeading === true ? reconfigurationIn(txn) : undefined
    if (leader === undefined || next === undefined) return undefined
    const before = electorateOf(this.#textByServer.get(server) ?? '')
    const added = next.voters.filter((name) => !before.voters.includes(name))
    if (added.length === 0 && next.voters.length === before.voters.length) return undefined
    for (const name of added) {
      const problem = this.#promotionProblem(name, before, leader.epoch, atUs)
      if (problem !== undefined)
        return `${server} promotes ${name} in ${formatZxid(zxid)}, although it ${problem}`
    }
    const isPresent = (name: string): boolean =>
      this.#recentTerm(name, leader.epoch, atUs) !== undefined ||
      (this.#syncedAtUs.get(name) ?? -Infinity) >= this.#noticedUpTo(atUs)
    return isQuorum(next, isPresent)
      ? undefined
      : `${server} proposes the voters ${next.voters.join(', ')} in ${formatZxid(zxid)}, but only ${next.voters.filter((name) => isPresent(name)).join(', ') || 'none'} of them served in the last ${this.#bounds.detectionMs} ms`
  }

  #promotionProblem(
    name: string,
    before: Electorate,
    epoch: number,
    atUs: number,
  ): string | undefined {
    if (!before.members.has(name)) return 'is not an observer'
    const term = this.#recentTerm(name, epoch, atUs)
    if (term === undefined) return `does not serve in epoch ${epoch}`
    const servedMs = Math.floor((atUs - term.startUs) / usPerMs)
    if (servedMs < this.#bounds.servedMs) return `has served for only ${servedMs} ms`
    const due = this.#commits.findLast((commit) => commit.atUs < this.#noticedUpTo(atUs))
    return due === undefined || due.zxid <= term.appliedZxid
      ? undefined
      : `has applied ${formatZxid(term.appliedZxid)} and lacks ${formatZxid(due.zxid)}`
  }

  #recentTerm(server: string, epoch: number, atUs: number): Term | undefined {
    const term = this.#termsByEpoch.get(server)?.get(epoch)
    return term !== undefined && term.endUs >= this.#noticedUpTo(atUs) ? term : undefined
  }

  /** The time up to which a leader must have detected every failure, as of `atUs`. */
  #noticedUpTo(atUs: number): number {
    return atUs - this.#bounds.detectionMs * usPerMs
  }
}
