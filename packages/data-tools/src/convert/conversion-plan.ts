/**
 * Decides the outcome of a conversion from the servers' reports. Reads and writes nothing.
 *
 * 1. The servers that take part include a quorum of intact voters, or all voters, so the best ledger has every acknowledged write.
 * 2. All reports name the same participants, and no decision is made without all of them, so there is only one decision.
 */
import { createHash } from 'node:crypto'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import type { LedgerDecision, LedgerReport, Roster, ServerReport } from './conversion-files.ts'
import { contradiction, ConvertError } from './convert-error.ts'

/** The exclusive upper bound of an epoch. */
const epochLimit = 2 ** 21

/** What a conversion is asked to do. */
export interface ConversionRequest {
  readonly to: ConsensusName
  /** The ids of the members that do not take part, in ascending order. */
  readonly without: readonly number[]
  /** The absolute path of the directory that is shared with other machines. */
  readonly exchange: string | undefined
  /** The command line that resumes the conversion, from any working directory. */
  readonly command: string
}

export function rosterText({ voters, observers }: Roster): string {
  const others = observers.length === 0 ? '' : ` and observers ${observers.join(', ')}`
  return `voters ${voters.join(', ')}${others}`
}

export function serversText(ids: readonly number[], membership?: Membership): string {
  return `server${ids.length === 1 ? '' : 's'} ${labelsIn(membership, ...ids)}`
}

/** The ids of all servers that take part. */
export function participantsOf({ voters, observers, without }: ServerReport): readonly number[] {
  return [...voters, ...observers].filter((id) => !without.includes(id)).toSorted((a, b) => a - b)
}

/** For sorting: the best ledger first. */
export function byLedger(a: LedgerReport, b: LedgerReport): number {
  return b.historyEpoch - a.historyEpoch || b.lastZxid - a.lastZxid
}

/** Whether a replica of a data group has the chosen ledger. One without data may lack even the first snapshot. */
export function holds(
  replica: LedgerReport | undefined,
  { lastZxid }: Pick<LedgerDecision, 'lastZxid'>,
): boolean {
  return replica !== undefined && replica.from !== null && replica.lastZxid === lastZxid
}

type ServerLedger = LedgerReport & Pick<ServerReport, 'serverId' | 'token'>

/**
 * Checks the reports that are known so far.
 * @returns the ids of the participants that have not reported
 * @throws ConvertError CONVERT_CONTRADICTION, CONVERT_MEMBERS_MISSING
 */
export function checkReports(reports: readonly ServerReport[]): readonly number[] {
  checkSame(reports, ({ to }) => `is being converted to ${to}`, sameOptions)
  checkSame(reports, withoutText, sameOptions)
  checkSame(
    reports,
    (report) => `has the ${rosterText(report)}`,
    'Abort any conversion, and run the ensemble until all servers have the same configuration.',
  )
  checkLedgers(reports)
  const first = reports[0]!
  const stranger = first.without.find((id) => ![...first.voters, ...first.observers].includes(id))
  if (stranger !== undefined)
    throw contradiction(
      `--without names server ${stranger}, but the ensemble has the ${rosterText(first)}.`,
    )
  const participants = participantsOf(first)
  const excluded = reports.find(({ serverId }) => !participants.includes(serverId))
  if (excluded !== undefined)
    throw contradiction(
      `Server ${excluded.serverId} is both listed and named in --without. Remove one of the two.`,
    )
  checkQuorum(reports)
  return participants.filter((id) => !reports.some(({ serverId }) => serverId === id))
}

/**
 * Checks that the replicas belong to one group of one ensemble.
 * @param where names the group in a message
 * @throws ConvertError CONVERT_CONTRADICTION
 */
export function checkLedgers(reports: readonly ServerLedger[], where = ''): void {
  const foreign = 'Check its dataDir, or leave it out with --without.'
  checkSame(reports, ({ from }) => from && `has data of the ${from} engine${where}`, foreign)
  checkSame(
    reports,
    ({ clusterId }) => clusterId && `has consensus ID ${clusterId}${where}`,
    foreign,
  )
  // Zab has no consensus ID, and servers with equal zxids are assumed to have equal ledgers.
  for (const [zxid, group] of Map.groupBy(reports, ({ lastZxid }) => lastZxid))
    checkSame(
      group,
      ({ lastTimeMs }) =>
        lastTimeMs === null
          ? null
          : `has a transaction 0x${formatZxid(zxid)} with the timestamp ${lastTimeMs}${where}`,
      'One of them has the data of another ensemble. Check their dataDir.',
    )
}

const sameOptions = 'Use the same --to and --without for every server.'

function withoutText({ without }: ServerReport): string {
  return `leaves out ${without.length === 0 ? 'no server' : serversText(without)}`
}

/** @param describe returns null for a report that is not to be compared */
function checkSame<Report extends ServerLedger>(
  reports: readonly Report[],
  describe: (report: Report) => string | null,
  remedy: string,
): void {
  const [first, ...others] = reports.filter((report) => describe(report) !== null)
  const other = others.find((report) => describe(report) !== describe(first!))
  if (first === undefined || other === undefined) return
  throw contradiction(
    `Server ${first.serverId} ${describe(first)}, but server ${other.serverId} ${describe(other)}. ${remedy}`,
  )
}

function checkQuorum(reports: readonly ServerReport[]): void {
  const { voters, without } = reports[0]!
  const present = voters.filter((id) => !without.includes(id))
  if (present.length === voters.length) return
  const intact = present.filter((id) =>
    reports.every(({ serverId, isIntact }) => serverId !== id || isIntact),
  )
  if (2 * intact.length > voters.length) return
  throw new ConvertError(
    'CONVERT_MEMBERS_MISSING',
    `Without ${serversText(without)}, only ${intact.length} of the ${voters.length} voters would take part with their data, so acknowledged writes could be lost. Include more servers. If their disks are gone, run "quorate recover" first.`,
  )
}

/**
 * @param reports of all replicas of one group, accepted by {@link checkLedgers}
 * @param salt gives each group its own consensus ID
 */
export function decideLedger(reports: readonly ServerLedger[], salt = ''): LedgerDecision {
  const byId = reports.toSorted((a, b) => a.serverId - b.serverId)
  const { serverId: sourceId, lastZxid } = byId.toSorted(byLedger)[0]!
  const epoch = Math.max(...reports.map(({ highestEpoch }) => highestEpoch)) + 1
  // The first leader needs the next epoch.
  if (epoch + 1 >= epochLimit)
    throw new ConvertError(
      'CONVERT_UNSUPPORTED',
      `The ensemble is at epoch ${epoch - 1}, too close to the maximum of ${epochLimit - 1}. Copy its data into a new ensemble instead.`,
    )
  const tokens = byId.map(({ token }) => token).join()
  const clusterId = createHash('sha256')
    .update(tokens + salt)
    .digest('hex')
    .slice(0, 16)
  return { sourceId, lastZxid, epoch, clusterId }
}
