import type { Observation, Retained } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'
import { shortensJournal } from '../../directory/file-removals.ts'

interface Server {
  /** Its retained history begins after this zxid. */
  beginZxid: number
  lostAtUs: number
  /** Its present process has copied the history up to this zxid from other members. */
  copiedZxid: number
  /** An earlier process may have ended before it had written the copies up to this zxid. */
  unwrittenZxid: number
  /** Whether its disk may have lost or damaged data, which it can notice at any later time. */
  isDamaged: boolean
  /** Whether its present process has failed to write its history. */
  hasDiskFailed: boolean
  /** Whether it has been sent a snapshot since its last term. */
  isReplacing: boolean
  /** Whether it has always had the whole history. */
  isIntact: boolean
  servesSinceUs: number
}

/** Without faults, a member copies a run's whole history within this time. */
const copyUsMax = 5_000 * usPerMs

/**
 * With a retention that exceeds the run, history is lost only if every member may have lost it. `change-streams` checks that a cursor
 * expires only before the beginning of a server's history.
 *
 * 1. A server loses history only through a power failure, a faulty or full disk, or a snapshot from another member. A crash may
 *    also lose what it has copied but not written yet.
 * 2. After the faults, it copies what it lacks from a server that has never lost anything, if both have always been members.
 */
export class HistoryRetention implements Checker {
  readonly name = 'history-retention'
  readonly reads: Checker['reads'] = [
    'retained',
    'ledgerUnwritable',
    'fileRemoved',
    'serverEnded',
    'synchronised',
    'ledgerFetching',
    'loaded',
    'termStarted',
    'termEnded',
    'membershipChanged',
    'faultsEnded',
    'ticked',
  ]
  readonly #servers = new Map<string, Server>()
  readonly #memberships = new Set<string>()
  #isBounded = false
  #faultsEndedAtUs = Infinity

  observe(observation: Observation, atUs: number): string | undefined {
    if (observation.type === 'faultsEnded') this.#faultsEndedAtUs = atUs
    if (!('server' in observation)) return undefined
    const server = this.#server(observation.server)
    switch (observation.type) {
      case 'retained':
        return this.#retained(server, observation, atUs)
      case 'ticked':
        return this.#gapProblem(observation.server, server, atUs)
      case 'ledgerUnwritable':
        server.isDamaged = server.hasDiskFailed = true
        break
      case 'fileRemoved':
        server.isDamaged ||= observation.freeBytes < Infinity && shortensJournal(observation)
        break
      case 'serverEnded':
        server.isDamaged ||= observation.losesPower || observation.losesDisk
        server.isIntact &&= !observation.losesDisk
        server.hasDiskFailed = false
        if (observation.wasWriting === true)
          server.unwrittenZxid = Math.max(server.unwrittenZxid, server.copiedZxid)
        server.copiedZxid = 0
        server.servesSinceUs = Infinity
        break
      case 'synchronised':
        server.isReplacing ||= observation.kind === 'SNAP'
        break
      case 'ledgerFetching':
        // A prospective leader may install a voter's snapshot, and a restart completes that installation.
        server.isReplacing = true
        break
      case 'loaded':
        server.isReplacing ||= observation.cause === 'replaced'
        break
      case 'termStarted':
        server.isReplacing = false
        server.servesSinceUs = atUs
        break
      case 'termEnded':
        server.servesSinceUs = Infinity
        break
      case 'membershipChanged':
        this.#memberships.add(observation.text)
        break
      default:
        break
    }
    return undefined
  }

  #retained(server: Server, retained: Retained, atUs: number): string | undefined {
    const { beginZxid, isBounded } = retained
    const isLoss = beginZxid > server.beginZxid
    if (isLoss) server.lostAtUs = atUs
    if (beginZxid < server.beginZxid)
      server.copiedZxid = Math.max(server.copiedZxid, server.beginZxid)
    const wasUnwritten = beginZxid <= server.unwrittenZxid
    server.unwrittenZxid = 0
    this.#isBounded = isBounded
    server.beginZxid = beginZxid
    server.isIntact &&= beginZxid === 0
    if (!isLoss || isBounded || wasUnwritten || server.isDamaged || server.isReplacing)
      return undefined
    return `${retained.server} has lost its history up to ${formatZxid(beginZxid)} without a reason`
  }

  #gapProblem(name: string, server: Server, atUs: number): string | undefined {
    if (server.beginZxid === 0 || this.#isBounded || server.hasDiskFailed) return undefined
    const asksSinceUs = Math.max(server.servesSinceUs, server.lostAtUs)
    for (const [other, source] of this.#servers) {
      const calmSinceUs = Math.max(asksSinceUs, source.servesSinceUs, this.#faultsEndedAtUs)
      // The pause between two attempts is half of the time for which they have failed.
      const isLate = atUs > calmSinceUs + (calmSinceUs - asksSinceUs) / 2 + copyUsMax
      if (isLate && source.isIntact && this.#isAlwaysMember(name) && this.#isAlwaysMember(other))
        return `${name} still lacks the history up to ${formatZxid(server.beginZxid)}, which ${other} has`
    }
    return undefined
  }

  #isAlwaysMember(name: string): boolean {
    return [...this.#memberships].every((text) => text.includes(`=${name}:`))
  }

  #server(name: string): Server {
    let server = this.#servers.get(name)
    if (server === undefined) {
      const flags = { isDamaged: false, hasDiskFailed: false, isReplacing: false, isIntact: true }
      const zxids = { beginZxid: 0, copiedZxid: 0, unwrittenZxid: 0 }
      server = { ...flags, ...zxids, lostAtUs: 0, servesSinceUs: Infinity }
      this.#servers.set(name, server)
    }
    return server
  }
}
