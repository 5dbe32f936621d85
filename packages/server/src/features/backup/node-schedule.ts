/** Connects a `BackupSchedule` to a server. This module is loaded only if `quorate.backup.dir` is set. */
import { BackupSchedule, type ScheduleParts } from '@quorate/backup/schedule/backup-schedule'
import type { BackupSettings } from '@quorate/backup/schedule/backup-status'
import type { ServerConfig } from '@quorate/config/server-config'
import type { Ensemble } from '../../ensemble/ensemble.ts'
import { carefulAnswerMs } from '../../ensemble/peer-questions.ts'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import { DirectoryProcess } from './directory-process.ts'
import { nodeEnvironment as environment } from './node-environment.ts'

export interface ServerParts extends Pick<
  ScheduleParts,
  'driver' | 'snapshots' | 'health' | 'memory' | 'log'
> {
  /** Undefined on a standalone server. */
  readonly ensemble: Ensemble | undefined
  readonly partitions: PartitionHost | undefined
}

export function createSchedule(
  settings: BackupSettings,
  { dataDir, dataLogDir }: ServerConfig,
  { ensemble, partitions, ...parts }: ServerParts,
): BackupSchedule {
  const serverId = ensemble?.config.serverId ?? 0
  const dataDirectories = [dataDir, dataLogDir]
  return new BackupSchedule({
    ...parts,
    settings,
    serverId,
    dataDir,
    environment,
    directory: new DirectoryProcess({ directory: settings.directory, serverId, dataDirectories }),
    members: ensemble && {
      ids: () => [...ensemble.memberships.committed.memberById.keys()],
      ask: (id, question, timeoutMs = carefulAnswerMs) =>
        ensemble.questions.ask(id, question, timeoutMs),
    },
    partitions: partitions && {
      get node() {
        return partitions.node
      },
      openImage: async () =>
        (await import('@quorate/partition/backup/consistent-cut')).openConsistentImage(
          partitions.node,
        ),
    },
  })
}
