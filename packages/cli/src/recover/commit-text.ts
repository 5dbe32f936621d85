/** Describes what `quorate recover --commit` did, and the remaining manual steps. */
import { join } from 'node:path'
import { backupFolder, membershipCopyPath } from '@quorate/data-tools/recover/commit-record'
import type { RecoveryPlan } from '@quorate/data-tools/recover/recovery-plan'
import type { Survivor } from '@quorate/data-tools/recover/survivor'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { membershipFileName } from '@quorate/config/membership/membership-files'
import { labelsIn } from '@quorate/consensus/quorum/server-label'
import { fencingLines } from './fencing-text.ts'
import { membershipToJson } from './plan-json.ts'

export function commitLines(plan: RecoveryPlan): readonly string[] {
  const { survivors, start, epoch, newMembership } = plan
  return [
    `Done. The survivors continue from zxid 0x${formatZxid(start.ledger.lastZxid)}, the history of server ${start.serverId}, in an epoch after ${epoch}, with voters ${labelsIn(newMembership, ...newMembership.quorums.voterIds)}.`,
    'The original versions of the changed files are in:',
    ...survivors.map(({ dataDir }) => `  ${backupFolder(dataDir, epoch)}`),
    ...startLines(plan),
    '',
    ...fencingLines(plan),
  ]
}

/** How to start the survivors. Their configurations have changed unless they have a quorum. */
export function startLines(plan: RecoveryPlan): readonly string[] {
  const configured = plan.survivors.flatMap(({ configuration, dataDir }) => {
    if (configuration === undefined) return []
    return configuration.path === join(dataDir, membershipFileName)
      ? `  the server in ${dataDir}, with its usual command`
      : `  quorate server ${configuration.path}`
  })
  const changed = plan.hasQuorum ? [] : plan.survivors
  return [
    ...changed.flatMap((survivor) => byHandLines(survivor, plan)),
    ...changed.flatMap(copyLines),
    ...(configured.length === 0 ? [] : ['Start the survivors, in any order:', ...configured]),
  ]
}

/** Manual steps for a survivor whose zoo.cfg was not given. */
function byHandLines(
  { serverId, dataDir, configuration }: Survivor,
  { epoch, newMembership }: RecoveryPlan,
): readonly string[] {
  if (configuration !== undefined) return []
  const file = membershipCopyPath(dataDir, epoch, newMembership.version)
  return [
    `The zoo.cfg of server ${serverId} was not given, so update it before you start that server. Copy ${file} next to its zoo.cfg. In zoo.cfg, remove the server.*, group.*, weight.*, peerType and dynamicConfigFile lines, and add dynamicConfigFile=<the absolute path of that file>${newMembership.quorums.voterIds.length === 1 ? ' and standaloneEnabled=false' : ''}.`,
  ]
}

/** A reminder for a survivor whose zoo.cfg may be a copy from another machine. */
function copyLines({ serverId, name, configuration }: Survivor): readonly string[] {
  if (configuration === undefined || name.dataDir === undefined) return []
  if (configuration.files.isSingleFile === true) return []
  return [
    `If ${configuration.path} is a copy from another machine, set its dynamicConfigFile to the path that the new file has on the machine of server ${serverId}.`,
  ]
}

export function commitToJson(plan: RecoveryPlan): Readonly<Record<string, unknown>> {
  const { survivors, start, epoch, newMembership } = plan
  return {
    committed: true,
    startFrom: start.serverId,
    lastZxid: `0x${formatZxid(start.ledger.lastZxid)}`,
    newEpoch: epoch,
    newMembership: membershipToJson(newMembership),
    backups: survivors.map(({ dataDir }) => backupFolder(dataDir, epoch)),
    configurationsByHand: survivors
      .filter(({ configuration }) => configuration === undefined)
      .map(({ serverId }) => serverId),
  }
}
