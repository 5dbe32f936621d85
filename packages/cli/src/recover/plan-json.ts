/** The plan as one JSON object, with zxids as hexadecimal strings. */
import { hex } from '@quorate/client/node/json-fields'
import { isReconfigEnabled, type PlanReport } from '@quorate/data-tools/recover/plan-report'
import { epochGap } from '@quorate/data-tools/recover/recovery-plan'
import type { Survivor } from '@quorate/data-tools/recover/survivor'
import type { UniqueTransactions } from '@quorate/data-tools/recover/unique-transactions'
import type { Membership } from '@quorate/consensus/quorum/membership'

export function planToJson(plan: PlanReport): Readonly<Record<string, unknown>> {
  return {
    needsRecovery: !plan.hasQuorum,
    consensus: plan.consensus,
    membership: membershipToJson(plan.membership),
    ...(plan.proposed && { proposedMembership: membershipToJson(plan.proposed) }),
    survivors: plan.survivors.map(survivorToJson),
    lost: plan.lost.map(({ id, isVoter }) => ({ serverId: id, votes: isVoter })),
    lastCommonZxid: plan.commonZxid === undefined ? null : hex(plan.commonZxid),
    notOnAllSurvivors: plan.lone.map(uniqueToJson),
    ...(!plan.hasQuorum && {
      startFrom: plan.start.serverId,
      lastZxid: hex(plan.start.ledger.lastZxid),
      lastTimeMs: plan.start.ledger.lastTimeMs ?? null,
      newEpoch: plan.epoch,
      epochGap,
      newMembership: membershipToJson(plan.newMembership),
      lostServersAreTold: isReconfigEnabled(plan) ?? null,
      finishesEarlierCommit: plan.isRepeated,
    }),
  }
}

function survivorToJson(survivor: Survivor): Readonly<Record<string, unknown>> {
  const { ledger, configuration } = survivor
  return {
    serverId: survivor.serverId,
    configFile: configuration?.path ?? null,
    dataDir: survivor.dataDir,
    dataLogDir: survivor.dataLogDir,
    acceptedEpoch: ledger.acceptedEpoch,
    currentEpoch: ledger.currentEpoch,
    lastZxid: hex(ledger.lastZxid),
    lastTimeMs: ledger.lastTimeMs ?? null,
    snapshotZxid: ledger.snapshotZxid === undefined ? null : hex(ledger.snapshotZxid),
    membershipVersion: configuration === undefined ? null : hex(configuration.committed.version),
    reconfigEnabled: configuration?.isReconfigEnabled ?? null,
    notices: ledger.notices,
    problem: ledger.problem ?? null,
  }
}

export function membershipToJson({ version, text, quorums }: Membership): object {
  return { version: hex(version), voters: quorums.voterIds, text }
}

function uniqueToJson({ firstZxid, lastZxid, listed, ...rest }: UniqueTransactions) {
  return {
    ...rest,
    firstZxid: hex(firstZxid),
    lastZxid: hex(lastZxid),
    listed: listed.map(({ zxid, ...one }) => ({ zxid: hex(zxid), ...one })),
  }
}
