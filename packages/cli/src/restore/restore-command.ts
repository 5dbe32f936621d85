/** `quorate restore`: builds the data directories of a standalone server or an ensemble from a backup. */
import { accessSync, constants, existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname } from 'node:path'
import type { LocalSource } from '@quorate/data-tools/restore/local-source'
import type { RestoreRequest } from '@quorate/data-tools/restore/restoration'
import { restoreServers } from '@quorate/data-tools/restore/restore-servers'
import { BackupError } from '@quorate/log/backup/backup-error'
import { type Command, defineCommand } from '../arguments/command.ts'
import { withMirror } from '../backup/bucket-mirror.ts'
import { withInputFile } from '../backup/piped-input.ts'
import { namedServers } from '../ensemble/named-servers.ts'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { pointProblem, restoreSyntax } from './restore-arguments.ts'

export const run: Command = defineCommand(restoreSyntax, (request, messages) =>
  restoreServers(request, {
    ...messages,
    startProgress,
    namedServers,
    withSource: (dataDir, work) => withSource(request, messages, dataDir, work),
  }),
)

function withSource<T>(
  request: RestoreRequest,
  outer: Messages,
  dataDir: string,
  work: (source: LocalSource) => Promise<T>,
): Promise<T> {
  return withMirror(
    outer,
    async (mirror, messages) => {
      const path = await mirror.open(request.backup)
      const problem = pointProblem({ ...request, backup: path })
      if (problem !== undefined) throw new BackupError('BACKUP_POINT_UNREACHABLE', `${problem}.`)
      const logs: string[] = []
      for (const name of request.logs) logs.push(await mirror.open(name, 'logs'))
      const { fetch } = mirror
      return await withInputFile(path, (backup) => work({ ...messages, backup, logs, fetch }))
    },
    process.env['TMPDIR'] || downloadDirectory(dataDir),
  )
}

/** The data's volume is sized for snapshots and logs, while /tmp may be small or in memory. */
function downloadDirectory(dataDir: string): string {
  if (!existsSync(dataDir) && dirname(dataDir) !== dataDir)
    return downloadDirectory(dirname(dataDir))
  try {
    accessSync(dataDir, constants.W_OK)
    return dataDir
  } catch {
    return tmpdir()
  }
}
