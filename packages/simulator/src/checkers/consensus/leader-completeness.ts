import { isQuorum } from '../../history/electorate.ts'
import type { Observation } from '../../history/observation.ts'
import { type ServerDisk, ServerDisks } from '../../history/server-disks.ts'
import { formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * Raft and Paxos: no log that lacks a committed transaction could be chosen in an election. This is checked at every commit and every
 * change of a disk, so a bug is found without the further faults that would make it lose data.
 *
 * 1. Logs are ranked by accepted ballot, which is always 0 in Raft, and then by last zxid. A log can be chosen if a quorum of its own
 *    latest configuration has no log of a higher rank.
 * 2. A server that lost its disk takes no part until it has been synchronised and admitted. It may serve before its admission.
 */
export class LeaderCompleteness implements Checker {
  readonly name = 'leader-completeness'
  readonly reads: Checker['reads'] = [...ServerDisks.reads, 'applied']
  readonly #chronicle: TxnChronicle
  readonly #disks: ServerDisks

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
    this.#disks = new ServerDisks(chronicle)
  }

  observe(observation: Observation): string | undefined {
    this.#disks.observe(observation)
    const { lastCommitted } = this.#chronicle
    for (const [server, disk] of this.#disks.all) {
      if (abstains(disk) || this.#disks.holds(server, lastCommitted)) continue
      const electorate = this.#disks.electorateAt(disk.last)
      const accepts = (name: string): boolean => {
        const other = this.#disks.all.get(name)
        return other !== undefined && !abstains(other) && !outranks(other, disk)
      }
      if (electorate === undefined || !isQuorum(electorate, accepts)) continue
      const voters = electorate.voters.filter((name) => accepts(name)).join(', ')
      return `${voters} could elect the log of ${server}, which ends at ${formatZxid(disk.last.zxid)} and lacks the committed ${formatZxid(lastCommitted.zxid)}`
    }
    return undefined
  }
}

function abstains({ isLost, hardState }: Readonly<ServerDisk>): boolean {
  return isLost || hardState?.standing === 'joining'
}

function outranks(one: Readonly<ServerDisk>, other: Readonly<ServerDisk>): boolean {
  const ballots = (one.hardState?.acceptedEpoch ?? 0) - (other.hardState?.acceptedEpoch ?? 0)
  return ballots === 0 ? one.last.zxid > other.last.zxid : ballots > 0
}
