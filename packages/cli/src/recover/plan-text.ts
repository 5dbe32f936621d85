/** The plan as text: what survived, what may be lost, what a commit would do, and how to handle the lost servers. */
import { hex } from '@quorate/client/node/json-fields'
import { hasSameLedger } from '@quorate/data-tools/recover/new-membership'
import {
  hasJoined,
  type PlanReport,
  survivorArguments,
} from '@quorate/data-tools/recover/plan-report'
import { epochGap } from '@quorate/data-tools/recover/recovery-plan'
import type { Survivor } from '@quorate/data-tools/recover/survivor'
import type { UniqueTransactions } from '@quorate/data-tools/recover/unique-transactions'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { printableJson } from '@quorate/log/tools/printable-text'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { labelsIn, serverLabel, shownAddressOf } from '@quorate/consensus/quorum/server-label'
import { fencingLines } from './fencing-text.ts'

export function planLines(plan: PlanReport): readonly string[] {
  const lines = findingLines(plan, 'The ensemble')
  if (plan.hasQuorum) return [...lines, ...quorumLines(plan)]
  return [
    ...lines,
    'A commit backs up the files that it changes, and then has these effects:',
    ...effectLines(plan),
    '',
    ...fencingLines(plan),
    '',
    'To apply this plan, run:',
    `  quorate recover --commit --yes ${survivorArguments(plan)}`,
  ]
}

/** What has survived and, if the quorum is lost, what may be lost. The last line is empty. */
export function findingLines(plan: PlanReport, subject: string): readonly string[] {
  const lines = [...membershipLines(plan, subject), '', ...survivorLines(plan), '']
  return plan.hasQuorum ? lines : [...lines, ...lossLines(plan), '', ...uniqueLines(plan)]
}

function membershipLines(
  { membership, proposed, lost }: PlanReport,
  subject: string,
): readonly string[] {
  const { voterIds } = membership.quorums
  const lines = [
    `${subject} has ${voterIds.length} voters (${voterIds.join(', ')})${observersText(membership)}. Its configuration version is 0x${formatZxid(membership.version)}.`,
  ]
  if (proposed !== undefined)
    lines.push(
      `A later configuration was proposed, with version 0x${formatZxid(proposed.version)} and voters ${proposed.quorums.voterIds.join(', ')}. It may already be active.`,
    )
  if (lost.length > 0) lines.push(`Not among the survivors: ${lost.map(memberText).join(', ')}.`)
  return lines
}

function observersText({ memberById }: Membership): string {
  const ids = [...memberById.values()].filter(({ isVoter }) => !isVoter).map(({ id }) => id)
  return ids.length === 0 ? '' : ` and observers ${ids.join(', ')}`
}

function memberText(member: Member): string {
  return `${member.isVoter ? 'server' : 'observer'} ${serverLabel(member.id, shownAddressOf(member))}`
}

function survivorLines(plan: PlanReport): readonly string[] {
  return [
    'Survivors, best history first:',
    ...plan.survivors.flatMap((one) => survivorText(one, plan)),
  ]
}

function survivorText(survivor: Survivor, { start, membership }: PlanReport): readonly string[] {
  const { serverId, dataDir, ledger } = survivor
  const { lastZxid, snapshotZxid } = ledger
  const chosen = survivor === start ? '  <- the best history' : ''
  const snapshot = snapshotZxid === undefined ? 'none' : hex(snapshotZxid)
  return [
    `  server ${labelsIn(membership, serverId)}  ${dataDir}`,
    `    last zxid ${hex(lastZxid)}${timeText(ledger.lastTimeMs)}, ${epochsText(ledger)}, newest snapshot ${snapshot}${chosen}`,
    ...ledger.notices.map((notice) => `    note: ${notice}`),
    ...(ledger.problem === undefined ? [] : [`    CANNOT BE USED: ${ledger.problem}`]),
  ]
}

function epochsText({ engine, currentEpoch, acceptedEpoch }: Survivor['ledger']): string {
  if (engine === 'raft') return `Raft term ${acceptedEpoch}`
  if (engine === 'paxos') return `accepted Paxos ballot ${currentEpoch}, promised ${acceptedEpoch}`
  return `currentEpoch ${currentEpoch}, acceptedEpoch ${acceptedEpoch}`
}

function quorumLines({ membership, survivors, start }: PlanReport): readonly string[] {
  const isEmpty = ({ ledger }: Survivor): boolean =>
    ledger.lastZxid === 0 && start.ledger.lastZxid > 0
  const disk = survivors.every(hasJoined)
    ? 'an empty data directory and --join'
    : 'a data directory that contains only its myid'
  return [
    `No recovery is needed: the survivors are a quorum of voters ${membership.quorums.voterIds.join(', ')}. Start them unchanged. They will elect a leader, and no acknowledged write is lost. Then start the servers that lost their disks one at a time, each with ${disk}.`,
    ...survivors
      .filter(isEmpty)
      .map(
        ({ serverId }) =>
          `WARNING: server ${serverId} has no history. If its disk was replaced, it has lost the writes that it acknowledged, and servers without data could outvote the others. Omit it from this command, so that it counts as lost.`,
      ),
  ]
}

function lossLines(plan: PlanReport): readonly string[] {
  const { start, commonZxid, isRepeated, lost, survivors } = plan
  const { lastZxid, lastTimeMs } = start.ledger
  const common =
    commonZxid === undefined
      ? 'No transaction is known to be on all survivors.'
      : `The last transaction that all survivors have is ${hex(commonZxid)}.`
  const emptied = survivors.filter((one) => one !== start && one.ledger.lastZxid === 0)
  const lostVoters = [
    ...lost.filter(({ isVoter }) => isVoter).map(({ id }) => id),
    ...emptied.map(({ serverId }) => serverId),
  ].toSorted((a, b) => a - b)
  const since = lastTimeMs === undefined ? '' : `, written at ${formatTime(lastTimeMs)}`
  return [
    ...(isRepeated ? ['An earlier commit did not finish. This one replaces it.', ''] : []),
    `The quorum is lost. ${common}`,
    `What may be lost: every write after ${hex(lastZxid)}, the last transaction of server ${start.serverId}${since}. The lost servers (${lostVoters.join(', ')}) may have acknowledged later writes, which the survivors cannot detect. Acknowledged writes up to that zxid are kept. Clients that wrote later must check whether their writes are still present.`,
    'Unacknowledged writes may also be kept: every transaction in the chosen history becomes committed, even if it never reached a quorum.',
  ]
}

function uniqueLines({ lone, start }: PlanReport): readonly string[] {
  if (lone.length === 0) return []
  return lone.flatMap((transactions) => {
    const isKept = transactions.serverId === start.serverId
    return [...uniqueText(transactions, isKept, start), '']
  })
}

function uniqueText(
  { serverId, count, firstZxid, lastZxid, listed, isComplete }: UniqueTransactions,
  isKept: boolean,
  start: Survivor,
): readonly string[] {
  const fate = isKept
    ? 'They are kept'
    : `Those that server ${start.serverId} lacks are discarded when it joins`
  const range = count === 0 ? '' : `, ${hex(firstZxid)} to ${hex(lastZxid)}`
  return [
    `Server ${serverId} has ${count} transactions in its log that some survivors lack${range}. ${fate}.`,
    ...(isComplete
      ? []
      : ['  Earlier transactions exist only in its snapshot and cannot be listed.']),
    ...listed.map(
      ({ zxid, timeMs, type, paths }) =>
        `  ${hex(zxid)}  ${formatTime(timeMs)}  ${type}  ${paths.map((path) => printableJson(path)).join(' ')}`,
    ),
    ...(count > listed.length ? [`  … and ${count - listed.length} more (--list N shows N)`] : []),
  ]
}

export function effectLines(plan: PlanReport): readonly string[] {
  const { consensus, start, epoch, newMembership, survivors } = plan
  const { voterIds } = newMembership.quorums
  const others = survivors
    .filter((one) => !hasSameLedger(one, start))
    .map(({ serverId }) => serverId)
  return [
    `  The ensemble uses the history of server ${start.serverId}${others.length === 0 ? '' : `; ${others.map((id) => `server ${id}`).join(', ')} will synchronise with it on joining`}.`,
    `  Every survivor accepts epoch ${epoch}: the highest known epoch, plus ${epochGap} for elections that only the lost servers may have seen.`,
    ...(consensus === 'zab' ? [] : ['  The survivors get a new consensus ID.']),
    `  The new configuration 0x${formatZxid(newMembership.version)} has voters ${voterIds.join(', ')}${observersText(newMembership)}:`,
    ...newMembership.text.split('\n').map((line) => `    ${line}`),
    ...(voterIds.length < 3
      ? [
          `  With ${voterIds.length} voter${voterIds.length === 1 ? '' : 's'}, the ensemble tolerates no failure. Add servers as soon as it is running.`,
        ]
      : []),
  ]
}

function timeText(timeMs: number | undefined): string {
  return timeMs === undefined ? '' : ` (${formatTime(timeMs)})`
}
