/** Reads the groups of stopped partitioned servers. Nothing is written. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { isPartitioned, readPartitionMarker } from '@quorate/log/disk/partition-marker'
import { groupServerLine } from '@quorate/partition/hosting/group-membership'
import type { GroupId } from '@quorate/partition/model/records'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import { GroupOutline } from '@quorate/partition/recovery/group-outline'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { membershipFileName } from '@quorate/config/membership/membership-files'
import { GroupDirectories } from '@quorate/server/storage/group-directories'
import { toolDisk } from '../../files/tool-disk.ts'
import { surveyTransactions } from '../../history/ledger-survey.ts'
import { readMembership } from '../../servers/stored-config.ts'
import { RecoverError } from '../recover-error.ts'
import { damaged } from '../recovery-plan.ts'
import { surveySurvivor, type Survivor, translating } from '../survivor.ts'

export function isPartitionedEnsemble(servers: readonly Survivor[]): boolean {
  return servers.some(({ dataDir }) => isPartitioned(toolDisk, dataDir))
}

/** @throws RecoverError RECOVER_PARTITIONED if a server has unpartitioned data */
export function patternsOf(servers: readonly Survivor[]): UnitPatterns {
  const markers = servers.map(({ name, dataDir }) =>
    translating(name, () => readPartitionMarker(toolDisk, dataDir)),
  )
  const other = servers.find(({ ledger }, i) => markers[i] === undefined && ledger.lastZxid > 0)
  if (other === undefined) return new UnitPatterns(markers.find(Boolean)!.patterns)
  throw new RecoverError(
    'RECOVER_PARTITIONED',
    `${other.name.text} has unpartitioned data, but other survivors are partitioned. Omit it, so that it counts as lost.`,
  )
}

/** The state of a replica's ledger. It reads the whole ledger again. */
export function outlineOf(replica: Survivor, patterns: UnitPatterns): GroupOutline {
  const outline = new GroupOutline(patterns)
  const { problem } = surveyTransactions(toolDisk, replica, outline)
  if (problem === undefined) return outline
  throw damaged({ ...replica, ledger: { ...replica.ledger, problem } })
}

/**
 * The server's replicas of the data groups for which `isWanted` holds.
 * @param layoutId that of the root group's best ledger
 * @throws RecoverError
 */
export function replicasOf(
  server: Survivor,
  layoutId: number | undefined,
  isWanted: (group: GroupId) => boolean,
): readonly Survivor[] {
  const directories = new GroupDirectories(toolDisk, server)
  const stored = translating(server.name, () => directories.stored())
  return stored.filter(isWanted).map((group) => {
    const name = { ...server.name, text: `group ${group} of ${server.name.text}` }
    if (layoutId === undefined || ifReadable(() => directories.layoutIdOf(group)) !== layoutId)
      throw new RecoverError(
        'RECOVER_CONTRADICTION',
        `The root group does not know the partitioning to which ${name.text} belongs. If that server was left out of a restore, omit it. If the root group's data is the older one, restore a backup.`,
      )
    return translating(name, () =>
      surveyReplica({ ...server, ...directories.of(group), name, group }),
    )
  })
}

/** The line of a replica that its group has removed, or not added yet. */
export function outsiderLine({ serverId }: Survivor): Member {
  return { ...soleVoter(serverId).memberById.get(serverId)!, isVoter: false }
}

function surveyReplica(located: Survivor): Survivor {
  const { serverId, dataDir, dataLogDir } = located
  const path = join(dataDir, membershipFileName)
  const files = {
    serverId,
    configFile: path,
    isSingleFile: true,
    areKept: true,
    isMultiAddressEnabled: false,
    // The file's contents replace it.
    found: soleVoter(serverId),
  }
  const replica = surveySurvivor({ ...located, configuration: { path, ...readMembership(files) } })
  const log = versionDirectory(dataLogDir)
  if (replica.ledger.snapshotZxid === undefined || existsSync(log)) return replica
  // It would count towards a quorum without the writes that it has acknowledged.
  return { ...replica, ledger: { ...replica.ledger, problem: `${log} does not exist` } }
}

function soleVoter(serverId: number): Membership {
  return parseMembership(`server.${serverId}=${groupServerLine(serverId, 'voter')}`)
}
