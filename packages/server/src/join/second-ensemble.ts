/**
 * Keeps a server stopped that has created an ensemble beside another one. Otherwise its supervisor would restart it, and it would serve
 * until the next notice. The file `second-ensemble` in `dataDir` holds the line "quorate/1 second-ensemble REGISTRYID".
 */
import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { printable } from '@quorate/config/problems/config-problem'
import { syncDirectory } from '../disk/durable-directory.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { dataFileMode } from '../disk/file-modes.ts'

const fileName = 'second-ensemble'

/**
 * Resolves with the error that stops the server. A disk error is ignored, because the server must stop anyway.
 * @param clusterId the registry ID of the ensemble that this server has created
 */
export async function markSecondEnsemble(
  dataDir: string,
  clusterId: string,
  finding: string,
): Promise<ServerError> {
  const path = join(dataDir, fileName)
  await writeFile(path, textOf(clusterId), { mode: dataFileMode, flush: true })
    .then(() => syncDirectory(dataDir))
    .catch(() => {})
  return refusal(path, finding)
}

/**
 * Blocks, so it is only for a server that does not serve yet. A file that was left over from earlier data does not count.
 * @throws ServerError JOIN_SECOND_ENSEMBLE
 */
export function checkNoSecondEnsemble(dataDir: string, clusterId: string): void {
  const path = join(dataDir, fileName)
  if (!existsSync(path) || readFileSync(path, 'utf8') !== textOf(clusterId)) return
  throw refusal(
    path,
    `This server has created ensemble ${clusterId}, and was stopped because its address belongs to another ensemble.`,
  )
}

function textOf(clusterId: string): string {
  return `quorate/1 ${fileName} ${clusterId}\n`
}

function refusal(path: string, finding: string): ServerError {
  const message = `${finding} Its files are kept. To join the other ensemble, move them aside and start this server again. To keep this ensemble instead, stop the other one or give the two different credentials, and delete ${path}.`
  return new ServerError('JOIN_SECOND_ENSEMBLE', ExitCode.dataDirectory, printable(message))
}
