/** Lets a stopped server that no quorum of peers can repair continue with the data that is intact. */
import { rmSync } from 'node:fs'
import type { ServerConfig } from '@quorate/config/server-config'
import { checkStorage } from '@quorate/server/storage/tree-stores'
import { GroupDirectories } from '@quorate/server/storage/group-directories'
import { linkInheritedFiles } from '@quorate/server/storage/inherited-files'
import { checkRecoveryFinished } from '@quorate/server/storage/partition-check'
import { commit } from '../commit/commit.ts'
import { toolDisk, withDiskProgress } from '../files/tool-disk.ts'
import { placesOfGroup } from '../history/ledger-files.ts'
import { reasonOf, type Reporter } from '../reporting.ts'
import { ServerRuns, withStoppedServers } from '../servers/stopped-servers.ts'
import { configOf, readMembership } from '../servers/stored-config.ts'
import { AcceptLossError } from './accept-loss-error.ts'
import type { Replica } from './engine-state.ts'
import { ReplicaLoss, stagingDirectoryOf } from './replica-loss.ts'

export interface LossRequest {
  /** A zoo.cfg or a data directory. */
  readonly server: string
  readonly isDryRun: boolean
  /** For the groups that have lost their consensus ID. */
  readonly clusterIdByGroup: ReadonlyMap<number, string>
}

/**
 * @param planned is called before anything is changed
 * @throws AcceptLossError
 */
export function acceptLoss(
  request: LossRequest,
  { startProgress }: Pick<Reporter, 'startProgress'>,
  planned: (losses: readonly ReplicaLoss[]) => void,
): Promise<void> {
  const search = { read: () => [configOf(request.server)], locks: !request.isDryRun, refuse }
  return withStoppedServers(search, async ({ servers: [config] }) => {
    const losses = await withDiskProgress(startProgress('Reading the history'), () =>
      plan(config!, request),
    )
    planned(losses)
    if (request.isDryRun) return
    // Files that are replaced stay as damaged.N.NAME.
    if (losses.every(({ problem }) => problem === undefined)) await linkInheritedFiles(config!)
    try {
      await withDiskProgress(startProgress('Writing the intact data'), () => commit(losses))
      for (const { replica } of losses)
        rmSync(stagingDirectoryOf(replica), { recursive: true, force: true })
    } catch (cause) {
      const message = `The command did not finish: ${reasonOf(cause)}. Fix the error and run it again.`
      throw new AcceptLossError('ACCEPT_LOSS_WRITE_FAILED', message, { cause })
    }
  })
}

function plan(config: ServerConfig, request: LossRequest): readonly ReplicaLoss[] {
  try {
    checkRecoveryFinished(toolDisk, config.dataDir)
    checkStorage(toolDisk, config)
    const losses = replicasOf(config, request).map((replica) => new ReplicaLoss(toolDisk, replica))
    // Damage in one group is no reason to give a vote to an incomplete replica of another.
    if (losses.every(({ problem }) => problem === undefined)) return losses
    return losses.filter(({ problem, isJoining }) => problem !== undefined || !isJoining)
  } catch (error) {
    throw refuse(error as Error)
  }
}

function replicasOf(config: ServerConfig, { clusterIdByGroup }: LossRequest): readonly Replica[] {
  const { ensemble } = config
  const groups = new GroupDirectories(toolDisk, config)
  return [0, ...groups.stored()].map((group) => {
    const replica = { ...placesOfGroup(config, group), group }
    if (ensemble === undefined) return { ...replica, member: undefined }
    const { serverId, consensus: engine, membershipFiles } = ensemble
    const { memberById } =
      group === 0 ? readMembership(membershipFiles).committed : groups.membershipOf(group)
    const clusterId = clusterIdByGroup.get(group) ?? (group === 0 ? ensemble.clusterId : undefined)
    return {
      ...replica,
      member: { serverId, engine, clusterId, isOnlyMember: memberById.size === 1 },
    }
  })
}

export function refuse(cause: Error): Error {
  if (cause instanceof AcceptLossError) return cause
  const code =
    cause instanceof ServerRuns ? 'ACCEPT_LOSS_SERVER_RUNS' : 'ACCEPT_LOSS_SERVER_UNUSABLE'
  return new AcceptLossError(code, cause.message, { cause })
}
