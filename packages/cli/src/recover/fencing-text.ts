/**
 * Explains what does and does not prevent returning lost servers from continuing with the old ledger.
 *
 * A returning server asks every server of its old membership for a leader. A survivor answers with the new membership, whose version is
 * later. With `reconfigEnabled`, the server adopts it, has no vote in it, and is synchronised to the new ledger. Nothing stops a quorum of
 * the old membership whose servers never reach a survivor or do not adopt memberships. With Raft and Paxos, the survivors have a new
 * consensus ID, so they refuse a returning server instead.
 */
import { hasJoined, isReconfigEnabled } from '@quorate/data-tools/recover/plan-report'
import type { RecoveryPlan } from '@quorate/data-tools/recover/recovery-plan'
import { labelsIn } from '@quorate/consensus/quorum/server-label'

export function fencingLines(
  plan: RecoveryPlan,
  { isPartitioned = false }: { readonly isPartitioned?: boolean } = {},
): readonly string[] {
  const voters = plan.lost.filter(({ isVoter }) => isVoter).map(({ id }) => id)
  if (voters.length === 0) return []
  const names = labelsIn(plan.membership, ...voters)
  const isZab = plan.consensus === 'zab'
  const joined = plan.survivors.filter(hasJoined).length
  const hasLines = joined < plan.survivors.length
  const setting = hasLines ? ', or without reconfigEnabled=true' : ''
  const condition = isZab
    ? `while they cannot reach the survivors${setting}`
    : 'with their old data'
  return [
    'If lost servers return with their old data:',
    ...(isZab
      ? adoptionLines(isReconfigEnabled(plan))
      : ['  The survivors refuse them, because they have the old consensus ID.']),
    `  WARNING: The survivors cannot prevent the old voters from forming a quorum. If enough of servers ${names} start ${condition}, they run as the OLD ENSEMBLE with the OLD HISTORY, in parallel with the new one. Disable their automatic start.`,
    ...(joined > 0 ? [rejoinLine] : []),
    ...(hasLines ? resetLines(isPartitioned) : []),
    '  With datadir.autocreate=false, each emptied directory needs an empty version-2 that the server owns.',
  ]
}

const rejoinLine =
  '  Before you start a lost server that used --bootstrap or --join, move everything out of its dataDir and dataLogDir. Then start it with --join and the address of a survivor, and without --bootstrap. It joins as a new member, which autopilot can promote.'

function resetLines(isPartitioned: boolean): readonly string[] {
  return [
    '  Before you start a lost server that has server lines, do this on it:',
    '    mv <dataDir>/version-2 <dataDir>/version-2.lost     # and <dataLogDir>/version-2, if it is separate',
    ...(isPartitioned
      ? ['    mv <dataDir>/groups <dataDir>/groups.lost           # and <dataLogDir>/groups']
      : []),
    '    # in zoo.cfg, replace the old server lines with the new ones (without "version="), and keep its own line',
    '  Then start it. To make it a voter again, run "reconfig -add server.N=…" as the superuser, or add its server line to every zoo.cfg.',
  ]
}

function adoptionLines(isEnabled: boolean | undefined): readonly string[] {
  if (isEnabled === true)
    return [
      '  A server that reaches a survivor adopts the new configuration. It cannot vote or lead, and its log is truncated or replaced by a snapshot.',
    ]
  const reason =
    isEnabled === false
      ? 'reconfigEnabled is not true, so they do NOT adopt the new configuration'
      : 'They adopt the new configuration only if their zoo.cfg has reconfigEnabled=true'
  return [`  ${reason}. They can elect a leader only if a quorum of the old voters returns.`]
}
