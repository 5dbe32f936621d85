/** On the command line of a data tool, the directory of a `quorate ensemble` stands for all its servers. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DirectoryError } from '@quorate/data-tools/files/data-directory'
import { type ServerList, ServerRuns } from '@quorate/data-tools/servers/stopped-servers'
import { EnsembleError } from './ensemble-error.ts'
import { EnsembleFolder, planName } from './ensemble-folder.ts'
import { editOwnZooCfg, planOf } from './ensemble-plan.ts'

/**
 * @param without members of an ensemble directory to skip
 * @throws DirectoryError, EnsembleError, ServerRuns
 */
export function namedServers(
  paths: readonly string[],
  without: readonly number[] = [],
): ServerList {
  const path = paths.find((each) => existsSync(join(each, planName)))
  if (path === undefined) return { names: paths }
  if (paths.length > 1)
    throw new DirectoryError(
      `${path} is a directory of "quorate ensemble", and stands for all its servers. Name nothing else.`,
    )
  let folder: EnsembleFolder | undefined
  try {
    folder = EnsembleFolder.open(path)
    return serversIn(folder, without)
  } catch (cause) {
    folder?.close()
    if (!(cause instanceof EnsembleError) || cause.code !== 'ENSEMBLE_FOLDER_IN_USE') throw cause
    const message = 'The ensemble in this directory is running. Stop "quorate ensemble" first.'
    throw new ServerRuns(message, { cause })
  }
}

function serversIn(folder: EnsembleFolder, without: readonly number[]): ServerList {
  if (folder.formerPath !== undefined)
    throw new DirectoryError(
      `${folder.path} was moved or copied, and its servers still use the data in ${folder.formerPath}. Start and stop it once with "quorate ensemble" first.`,
    )
  const plan = folder.readPlan()!
  const members = folder.withoutRemoved(plan).members.filter(({ id }) => !without.includes(id))
  return {
    names: members.map((member) => folder.filesOf(member).configuration),
    launcher: {
      edit: editOwnZooCfg,
      remember: ({ consensus = plan.consensus ?? 'zab', storage = plan.storage }) =>
        folder.writePlan(planOf(plan.members, consensus, plan.tls, storage, plan.partitions)),
      release: () => folder.close(),
    },
  }
}
