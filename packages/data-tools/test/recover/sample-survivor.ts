/** Survivors without files. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import type { LedgerSurvey } from '../../src/history/ledger-survey.ts'
import type { Survivor, SurvivorConfiguration } from '../../src/recover/survivor.ts'
import { ZxidRanges } from '../../src/history/zxid-ranges.ts'

export function membershipWith(voters: readonly number[], version = 0, observers: number[] = []) {
  const lines = [
    ...voters.map((id) => serverLine(id, 'participant')),
    ...observers.map((id) => serverLine(id, 'observer')),
  ]
  return parseMembership([...lines, `version=${version.toString(16)}`].join('\n'))
}

function serverLine(id: number, role: string): string {
  return `server.${id}=s${id}:2888:3888:${role}`
}

export function survivor(
  serverId: number,
  ledger: Partial<LedgerSurvey>,
  committed?: Membership,
): Survivor {
  const { lastZxid = 0 } = ledger
  const held = new ZxidRanges()
  held.add(lastZxid, 0)
  return {
    name: {
      text: `s${serverId}`,
      configFile: 'zoo.cfg',
      dataDir: undefined,
      dataLogDir: undefined,
    },
    serverId,
    dataDir: `/data/${serverId}`,
    dataLogDir: `/data/${serverId}`,
    configuration: committed && configurationOf(serverId, committed),
    ledger: {
      currentEpoch: 1,
      acceptedEpoch: 1,
      snapshotZxid: 0,
      lastZxid,
      lastTimeMs: 0,
      held,
      membershipText: undefined,
      notices: [],
      problem: undefined,
      ...ledger,
    },
    commits: [],
  }
}

function configurationOf(serverId: number, committed: Membership): SurvivorConfiguration {
  const path = `/conf/${serverId}/zoo.cfg`
  return {
    path,
    files: {
      serverId,
      configFile: path,
      found: committed,
      areKept: true,
      isMultiAddressEnabled: false,
    },
    committed,
    lastSeen: committed,
    isReconfigEnabled: true,
  }
}
