/** `quorate partitions merge`: stops all writes and saves the last backup, from which `quorate restore` builds unpartitioned directories. */
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { commandRequest } from '../connection/admin-request.ts'
import {
  adminOptions,
  type AdminTarget,
  adminTargetOf,
  adminServerOf,
} from '../connection/admin-target.ts'
import type { Messages } from '../terminal/messages.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { saveBackup } from '../backup/save-backup.ts'
import { postCommand } from '../backup/snapshot-download.ts'

interface MergeArguments {
  /** Undefined when the merge is to be cancelled. */
  readonly destination: string | undefined
  readonly target: AdminTarget
}

const syntax = defineSyntax({
  name: 'partitions merge',
  usage: ['FILE|DIRECTORY [options]', '--cancel [options]'],
  description: `Prepares to turn partitioning off. The command stops the writes of all clients, even
across restarts, and saves the whole tree as a verified backup. Reads continue. Then stop
all servers, remove the quorate.partitions settings, and run "quorate restore FILE ZOO.CFG
--replace", which ends all sessions.`,
  operandsMax: 1,
  options: { cancel: { help: 'accept writes again' }, ...adminOptions },
  examples: ['merged.snap --server zk1,zk2,zk3 --digest-user admin'],
  exitCodes: { 0: 'success', 1: 'a failure' },
  parse(values, [destination], { given }): MergeArguments {
    if (values.cancel ? destination !== undefined : !destination)
      throw new Error('Name one file or directory for the last backup, or pass only --cancel')
    return { destination, target: adminTargetOf(values, given) }
  },
})

export const run: Command = defineCommand(syntax, work)

async function work({ destination, target }: MergeArguments, messages: Messages): Promise<void> {
  const server = await adminServerOf(target, messages)
  if (destination === undefined) {
    await postCommand(commandRequest(server, 'cancel_merge'))
    return messages.say('Writes are accepted again. A backup from the cancelled merge lacks them.')
  }
  try {
    const request = { ...commandRequest(server, 'merge'), method: 'POST' }
    const path = await saveBackup(destination, request, messages)
    messages.say('Writes are stopped. To finish the merge:')
    messages.say('  1. Stop all servers, and remove the quorate.partitions settings from each.')
    messages.say(`  2. Run "quorate restore ${path} ZOO.CFG --replace" for every server.`)
    messages.say('  3. Start the servers.')
  } catch (error) {
    if (mayHaveStoppedWrites(error))
      messages.warn('Writes may be stopped. Run the command again, or resume them with --cancel.')
    throw error
  }
}

/** A server that answers with a 4xx status has done nothing. */
function mayHaveStoppedWrites(error: unknown): boolean {
  if (!(error instanceof DataToolError)) return true
  if (error.code === 'SNAPSHOT_DENIED') return (error.cause as { status: number }).status >= 500
  return error.code !== 'OUTPUT_EXISTS'
}
