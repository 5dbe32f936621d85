import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  type Electorate,
  electorateOf,
  isQuorum,
  reconfigurationIn,
} from '../../history/electorate.ts'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'
import { type Checker, committingTypes } from '../checker.ts'

/** How long a leader may take to notice a lost disk. It exceeds every delay of the simulated network. */
const detectionMs = 5_000

/**
 * Whenever the current leader reports a failure tolerance of N, the permanent loss of any N servers loses nothing.
 *
 * 1. A server that remains has the last committed transaction on its disk.
 * 2. The voters that remain are a quorum of the last committed configuration, so the group can recover by itself.
 * 3. A voter whose disk was lost too recently to be noticed counts as one of the N.
 */
export class FailureTolerance implements Checker {
  readonly name = 'failure-tolerance'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'synced',
    'ledgerTruncated',
    'serverEnded',
    'membershipChanged',
    'toleranceReported',
  ]
  readonly #cursor: CommittedCursor
  readonly #dataGroups: () => Iterable<readonly [number, FailureTolerance]>
  readonly #durableByServer = new Map<string, Zxid>()
  readonly #textByServer = new Map<string, string>()
  /** When each disk was lost, until its server has served again. */
  readonly #lostAtUsByServer = new Map<string, number>()
  #electorate: Electorate | undefined
  #committed: Zxid = 0
  #leader = { server: '', epoch: 0 }

  /** @param dataGroups the checkers of the other groups that hold data, by their numbers */
  constructor(
    chronicle: TxnChronicle,
    dataGroups: () => Iterable<readonly [number, FailureTolerance]> = () => [],
  ) {
    this.#cursor = new CommittedCursor(chronicle)
    this.#dataGroups = dataGroups
  }

  observe(observation: Observation, atUs: number): string | undefined {
    this.#follow(observation, atUs)
    if (observation.type !== 'toleranceReported') return undefined
    const { server, tolerance } = observation
    // A deposed leader cannot know what has changed.
    if (server !== this.#leader.server || observation.epoch !== this.#leader.epoch) return undefined
    for (const [group, checker] of [[0, this] as const, ...this.#dataGroups()]) {
      const problem = checker.#problem(tolerance, atUs)
      if (problem !== undefined)
        return `${server} reports a failure tolerance of ${tolerance}, but in group ${group} ${problem}`
    }
    return undefined
  }

  #follow(observation: Observation, atUs: number): void {
    if (observation.type === 'synced' || observation.type === 'ledgerTruncated')
      this.#durableByServer.set(observation.server, observation.zxid)
    else if (observation.type === 'loaded' && observation.cause !== 'held')
      this.#durableByServer.set(observation.server, observation.view.lastZxid)
    else if (observation.type === 'membershipChanged')
      this.#textByServer.set(observation.server, observation.text)
    else if (observation.type === 'serverEnded' && observation.losesDisk) {
      this.#durableByServer.delete(observation.server)
      this.#lostAtUsByServer.set(observation.server, atUs)
    } else if (observation.type === 'termStarted') {
      const { server, role, epoch } = observation
      this.#lostAtUsByServer.delete(server)
      if (role === 'leading' && epoch > this.#leader.epoch) this.#leader = { server, epoch }
      if (role === 'leading')
        this.#electorate ??= electorateOf(this.#textByServer.get(server) ?? '')
    }
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      this.#committed = next.zxid
      this.#electorate = reconfigurationIn(next.txn) ?? this.#electorate
    }
  }

  #problem(tolerance: number, atUs: number): string | undefined {
    const { voters = [] } = this.#electorate ?? {}
    const lostMsOf = (name: string): number =>
      (atUs - (this.#lostAtUsByServer.get(name) ?? -Infinity)) / usPerMs
    const count = tolerance - voters.filter((name) => lostMsOf(name) < detectionMs).length
    if (count <= 0) return undefined
    const holders = [...this.#durableByServer].flatMap(([name, zxid]) =>
      zxid >= this.#committed ? name : [],
    )
    if (holders.length <= count)
      return `${formatZxid(this.#committed)} is committed, and durable only on ${holders.join(', ') || 'no server'}`
    // A replaced disk counts as intact once its log is durable, which is slightly before its server starts to serve.
    const intact = voters.filter(
      (name) => !this.#lostAtUsByServer.has(name) || (this.#durableByServer.get(name) ?? 0) > 0,
    )
    return survives(this.#electorate, intact, count)
      ? undefined
      : `${intact.length} of the voters ${voters.join(', ')} have their disks`
  }
}

/** Whether the servers are a quorum after the loss of any `lossCount` of them. It tries every choice, unlike the servers' calculation. */
function survives(
  electorate: Electorate | undefined,
  servers: readonly string[],
  lossCount: number,
): boolean {
  if (electorate === undefined || !isQuorum(electorate, (name) => servers.includes(name)))
    return false
  return (
    lossCount === 0 ||
    servers.every((_, index) => survives(electorate, servers.toSpliced(index, 1), lossCount - 1))
  )
}
