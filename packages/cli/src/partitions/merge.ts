/** `quorate partitions merge`: stops all writes and saves the last backup, from which `quorate restore` builds unpartitioned directories. */
import { parseArgs } from 'node:util'
import {
  adminFlags,
  adminHelp,
  type AdminTarget,
  adminTargetOf,
  requestTo,
} from '../backup/admin-target.ts'
import { type Messages, runDataTool } from '../backup/data-tool.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { saveBackup } from '../backup/save-backup.ts'
import { postCommand } from '../backup/snapshot-download.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'

const usage = `usage: quorate partitions merge FILE|DIRECTORY [--server URL] [options]
       quorate partitions merge --cancel [--server URL] [options]

The first step back to an unpartitioned ensemble. It stops the writes of all
clients, even across restarts, and saves the whole tree as a verified backup.
Reads continue. Then stop all servers, remove the quorate.partitions settings,
and run "quorate restore FILE ZOO.CFG --replace", which ends all sessions.

options
  --cancel                      accept writes again
${adminHelp}
  --help                        print this help

exit codes: 0 success, 1 a failure, 2 invalid arguments
`

interface MergeArguments {
  /** Undefined when the merge is to be cancelled. */
  readonly destination: string | undefined
  readonly target: AdminTarget
}

/** @returns the exit code */
export function runMerge(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  return runDataTool({ name: 'partitions merge', usage, parse, work }, args, output)
}

function parse(args: string[]): MergeArguments {
  const options = { ...adminFlags, cancel: { type: 'boolean', default: false } } as const
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options })
  if (positionals.length !== (values.cancel ? 0 : 1) || positionals[0] === '')
    throw new Error('Name one file or directory for the last backup, or pass only --cancel')
  const target = adminTargetOf(values, values.cancel ? 'cancel_merge' : 'merge')
  return { destination: positionals[0], target }
}

async function work({ destination, target }: MergeArguments, messages: Messages): Promise<void> {
  const request = await requestTo(target, messages)
  if (destination === undefined) {
    await postCommand(request)
    return messages.say('Writes are accepted again. A backup from the cancelled merge lacks them.')
  }
  try {
    const path = await saveBackup(destination, { ...request, method: 'POST' }, messages)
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
