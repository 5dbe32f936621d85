/**
 * Plans the recovery from the survivors' surveyed state. It performs no I/O.
 *
 * 1. The chosen ledger is from the latest leader's epoch. Among such ledgers, the one with the highest zxid wins.
 * 2. The new epoch exceeds every epoch that a survivor knows, by a margin. The lost servers may have held elections that no survivor saw,
 *    and their epochs must not be reused.
 * 3. Changes made by an unfinished commit are ignored. A later commit may name other survivors, and must rank their original state.
 */
import { epochOf, makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { membershipInNode } from '@quorate/consensus/quorum/parse-membership'
import { lastCommonZxid } from '../history/zxid-ranges.ts'
import { pairsOf } from '../servers/stopped-servers.ts'
import { backupFolder } from './commit-record.ts'
import { byLedger, chooseMembership } from './new-membership.ts'
import { RecoverError } from './recover-error.ts'
import type { Survivor } from './survivor.ts'

/** The margin for elections that the lost servers may have held without any survivor. */
export const epochGap = 1_000
/** Everything that reads a zxid rejects later epochs. */
const epochMax = 2 ** 21 - 1

export interface RecoveryPlan {
  readonly consensus: ConsensusName
  /** Best ledger first. */
  readonly survivors: readonly Survivor[]
  /** The active configuration of the old ensemble, as far as the survivors know. */
  readonly membership: Membership
  /** A later configuration that was proposed, and may already be active. */
  readonly proposed: Membership | undefined
  /** Whether the survivors still form a quorum, so that no recovery is needed. */
  readonly hasQuorum: boolean
  /** Members that did not survive. */
  readonly lost: readonly Member[]
  /** The survivor whose ledger is chosen. */
  readonly start: Survivor
  /** The last transaction that every survivor has. Undefined if their files show none. */
  readonly commonZxid: Zxid | undefined
  /** The epoch that all survivors accept. The first leader uses the next one. */
  readonly epoch: number
  readonly newMembership: Membership
  /** Whether an earlier `quorate recover --commit` was interrupted. */
  readonly isRepeated: boolean
}

export interface PlanOptions {
  /** Whether the survivors are one group of a partitioned ensemble. Default: false. */
  readonly isPartitioned?: boolean
  /** The lines to use for survivors that are not in the membership. By default, such survivors are refused. */
  readonly outsiders?: readonly Member[]
}

/** @throws RecoverError */
export function planRecovery(
  found: readonly Survivor[],
  { isPartitioned = false, outsiders = [] }: PlanOptions = {},
): RecoveryPlan {
  checkNamedOnce(found)
  const unfinished = unfinishedEpochs(found)
  const named = found.map((survivor) => asBefore(survivor, unfinished))
  const known = knownMemberships(named, unfinished)
  const membership = known.committed
  const memberById = new Map([
    ...outsiders.map((one) => [one.id, one] as const),
    ...newestMembers(known),
  ])
  for (const survivor of named)
    if (!memberById.has(survivor.serverId)) throw notAMember(survivor, isPartitioned ? [] : named)
  const survivors = named.toSorted(byLedger(memberById))
  const usable = survivors.filter(({ ledger }) => ledger.problem === undefined)
  const [start] = usable
  if (start === undefined) throw damaged(survivors[0]!)
  const consensus = commonEngine(usable, known.isRepeated)
  // A partitioned server recreates a lost replica by itself, so the operator cannot leave an empty one out.
  const isEmptied = ({ ledger }: Survivor): boolean =>
    isPartitioned && ledger.lastZxid === 0 && start.ledger.lastZxid > 0
  const voting = usable.filter((survivor) => mayVote(consensus, survivor) && !isEmptied(survivor))
  const epoch = nextEpoch(survivors, known)
  return {
    consensus,
    survivors,
    membership,
    proposed: known.proposed,
    hasQuorum: !known.isRepeated && isQuorum({ membership, proposed: known.proposed }, voting),
    lost: [...memberById.values()].filter(
      ({ id }) => !survivors.some(({ serverId }) => serverId === id),
    ),
    start,
    commonZxid: lastCommonZxid(usable.map(({ ledger }) => ledger.held)),
    epoch,
    newMembership: chooseMembership({
      consensus,
      survivors: usable,
      start,
      memberById: withoutVotes(memberById, usable.filter(isEmptied)),
      version: makeZxid(epoch, 0),
    }),
    isRepeated: known.isRepeated,
  }
}

function withoutVotes(
  memberById: ReadonlyMap<number, Member>,
  survivors: readonly Survivor[],
): ReadonlyMap<number, Member> {
  const changed = new Map(memberById)
  for (const { serverId } of survivors)
    changed.set(serverId, { ...memberById.get(serverId)!, isVoter: false })
  return changed
}

/** A server that lost its disk does not vote until a leader has admitted it. With Zab, that applies only in a data group. */
export function mayVote(consensus: ConsensusName, survivor: Survivor): boolean {
  const { serverId, group, configuration, ledger } = survivor
  if (consensus !== 'zab')
    return ledger.hardState !== undefined && ledger.hardState.standing !== 'joining'
  if (group === undefined) return true
  const { version, quorums } = configuration!.committed
  return version > 0 || quorums.isVoter(serverId)
}

export function isQuorum(
  { membership, proposed }: Pick<RecoveryPlan, 'membership' | 'proposed'>,
  survivors: readonly Survivor[],
): boolean {
  const isIn = (id: number): boolean => survivors.some(({ serverId }) => serverId === id)
  return membership.quorums.isQuorum(isIn) && (proposed?.quorums.isQuorum(isIn) ?? true)
}

/** @throws RecoverError RECOVER_HISTORY_DAMAGED when a survivor could not start from its files */
export function checkLedgers({ survivors }: RecoveryPlan): void {
  const broken = survivors.find(({ ledger }) => ledger.problem !== undefined)
  if (broken !== undefined) throw damaged(broken)
}

export function damaged({ name, ledger, group }: Survivor): RecoverError {
  const remedy =
    group === undefined
      ? 'omit this server'
      : `move groups/${group} out of its dataDir and dataLogDir`
  return new RecoverError(
    'RECOVER_HISTORY_DAMAGED',
    `${name.text}: ${ledger.problem?.replace(/\.$/, '')}. Repair its files, or ${remedy} so that it counts as lost. If it may have the best history, keep its intact part with "quorate accept-loss" instead.`,
  )
}

/** @param isRepeated whether an earlier recovery was interrupted, and so may have given only some survivors a new consensus ID */
function commonEngine(survivors: readonly Survivor[], isRepeated: boolean): ConsensusName {
  const checkSame = (what: string, valueOf: (survivor: Survivor) => string | undefined): void => {
    const [first, ...others] = survivors.filter((one) => valueOf(one) !== undefined)
    const other = others.find((one) => valueOf(one) !== valueOf(first!))
    if (first === undefined || other === undefined) return
    throw new RecoverError(
      'RECOVER_CONTRADICTION',
      `${first.name.text} belongs to ${what} ${valueOf(first)}, but ${other.name.text} belongs to ${what} ${valueOf(other)}. List only the survivors of one ensemble.`,
    )
  }
  checkSame('the engine', ({ ledger }) => ledger.engine)
  if (!isRepeated)
    checkSame('the ensemble with consensus ID', ({ ledger: { hardState } }) =>
      hardState?.standing === 'member' ? hardState.clusterId : undefined,
    )
  return survivors.find(({ ledger }) => ledger.engine !== undefined)?.ledger.engine ?? 'zab'
}

function checkNamedOnce(survivors: readonly Survivor[]): void {
  for (const [a, b] of pairsOf(survivors))
    if (a.serverId === b.serverId)
      throw new RecoverError(
        'RECOVER_CONTRADICTION',
        `${a.name.text} and ${b.name.text} are both server ${a.serverId}. List each survivor once, and keep only one copy of its files.`,
      )
}

/** The error for a server outside the membership. If an earlier recovery dropped it, its ledger is usable until a server has started. */
function notAMember({ serverId, name }: Survivor, survivors: readonly Survivor[]): RecoverError {
  const folders = survivors.flatMap(({ dataDir, commits: [last] }) =>
    last !== undefined && membershipInNode(last.membershipBefore)?.memberById.has(serverId) === true
      ? backupFolder(dataDir, last.epoch)
      : [],
  )
  const advice =
    folders.length === 0
      ? 'Omit it.'
      : `An earlier recovery excluded it, so its writes are lost unless you undo that recovery. If no server has started since, restore the files in ${folders.join(', ')} (epoch files and consensusState to version-2, the others next to zoo.cfg), remove version-2/acceptedLoss.json, and try again. Otherwise, omit this server.`
  return new RecoverError(
    'RECOVER_CONTRADICTION',
    `${name.text} is server ${serverId}, which is not in any configuration known to the survivors. ${advice}`,
  )
}

/** The epochs of the recoveries that were begun on some survivor but not finished. */
export function unfinishedEpochs(survivors: readonly Survivor[]): ReadonlySet<number> {
  const commits = survivors.flatMap((survivor) => survivor.commits)
  return new Set(commits.filter(({ state }) => state === 'begun').map(({ epoch }) => epoch))
}

/** The survivor with its original currentEpoch, if an interrupted recovery has raised it. */
function asBefore(survivor: Survivor, unfinished: ReadonlySet<number>): Survivor {
  const { ledger, commits } = survivor
  const commit = commits.find(({ epoch }) => epoch === ledger.currentEpoch)
  if (commit === undefined || !unfinished.has(commit.epoch)) return survivor
  return { ...survivor, ledger: { ...ledger, currentEpoch: commit.currentEpochBefore } }
}

interface KnownMemberships {
  readonly committed: Membership
  readonly proposed: Membership | undefined
  readonly isRepeated: boolean
}

/**
 * The newest active configuration, and any later one that was proposed or appears in a ledger. The membership written by an interrupted
 * recovery is ignored, because only some survivors have it.
 */
function knownMemberships(
  survivors: readonly Survivor[],
  unfinished: ReadonlySet<number>,
): KnownMemberships {
  // Ignore an interrupted recovery that is obsolete: the other servers may since have been recovered again, or have followed a leader.
  const lastLed = Math.max(...survivors.map(({ ledger }) => ledger.currentEpoch))
  const begun = survivors.flatMap(({ commits: [last] }) =>
    last?.state === 'begun' && last.epoch > lastLed ? last : [],
  )
  const discarded = new Set(Array.from(unfinished, (epoch) => makeZxid(epoch, 0)))
  const newestOf = (found: readonly (Membership | undefined)[]): Membership | undefined =>
    found
      .filter((one) => one !== undefined)
      .filter(({ version }) => !discarded.has(version))
      .toSorted((a, b) => b.version - a.version)[0]
  const inLedger = survivors.map(({ ledger }) => membershipInNode(ledger.membershipText))
  const before = begun.map(({ membershipBefore }) => membershipInNode(membershipBefore))
  const committed =
    newestOf([...survivors.map(({ configuration }) => configuration?.committed), ...before]) ??
    newestOf(inLedger)
  if (committed === undefined)
    throw new RecoverError(
      'RECOVER_MEMBERSHIP_UNKNOWN',
      'The data of the survivors does not record the members of the ensemble. Give the zoo.cfg of at least one survivor instead of its data directory.',
    )
  const latest = newestOf([
    ...survivors.map(({ configuration }) => configuration?.lastSeen),
    ...inLedger,
  ])
  const isLater = latest !== undefined && latest.version > committed.version
  return { committed, proposed: isLater ? latest : undefined, isRepeated: begun.length > 0 }
}

function newestMembers({ committed, proposed }: KnownMemberships): ReadonlyMap<number, Member> {
  return new Map([...committed.memberById, ...(proposed?.memberById ?? [])])
}

function nextEpoch(survivors: readonly Survivor[], known: KnownMemberships): number {
  const epochs = survivors.flatMap(({ ledger, commits }) => [
    ledger.acceptedEpoch,
    ledger.currentEpoch,
    epochOf(ledger.lastZxid),
    commits[0]?.epoch ?? 0,
  ])
  const { committed, proposed } = known
  for (const membership of [committed, proposed])
    if (membership !== undefined) epochs.push(epochOf(membership.version))
  const epoch = Math.max(...epochs) + epochGap
  checkEpoch(epoch)
  return epoch
}

/** @throws RecoverError RECOVER_EPOCH_LIMIT */
export function checkEpoch(epoch: number): void {
  if (epoch < epochMax) return
  throw new RecoverError(
    'RECOVER_EPOCH_LIMIT',
    `The survivors are at epoch ${epoch - epochGap}, within ${epochGap} of the maximum ${epochMax}. Copy their data into a new ensemble instead.`,
  )
}
