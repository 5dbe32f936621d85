/**
 * While a commit changes the groups one after another, they do not agree. A file in each survivor's `groups` folder keeps the server from
 * starting meanwhile. It lists the IDs of the survivors, one per line.
 */
import { rethrow } from '@quorate/log/disk/steps'
import { blockingConfigurationDisk as disk } from '@quorate/server/membership-store/configuration-disk'
import { recoveryGuardPath } from '@quorate/server/storage/partition-check'
import { writeText } from '../../commit/replica-files.ts'
import { toolDisk } from '../../files/tool-disk.ts'
import { RecoverError } from '../recover-error.ts'
import { type Survivor, translating } from '../survivor.ts'

export function blockStart(servers: readonly Survivor[]): void {
  const text = servers.map(({ serverId }) => `${serverId}\n`).join('')
  for (const { dataDir } of servers) writeText(toolDisk, recoveryGuardPath(dataDir), text)
}

export function allowStart(servers: readonly Survivor[]): void {
  for (const { dataDir } of servers) disk.remove(recoveryGuardPath(dataDir), rethrow)
}

/**
 * Whether an earlier commit has not finished.
 * @throws RecoverError RECOVER_CONTRADICTION if that commit left out one of the servers
 */
export function isInterrupted(servers: readonly Survivor[]): boolean {
  const [guard] = servers.flatMap(
    ({ name, dataDir }) => translating(name, () => disk.read(recoveryGuardPath(dataDir))) ?? [],
  )
  if (guard === undefined) return false
  const ids = Buffer.from(guard).toString().trimEnd().split('\n')
  const added = servers.find(({ serverId }) => !ids.includes(String(serverId)))
  if (added === undefined) return true
  throw new RecoverError(
    'RECOVER_CONTRADICTION',
    `An interrupted commit has already changed the histories of servers ${ids.join(', ')}, so that of ${added.name.text} cannot be compared with them. Omit it.`,
  )
}
