/** `quorate backup`: saves a verified snapshot of a running server. */
import { parseArgs } from 'node:util'
import {
  adminFlags,
  adminHelp,
  type AdminTarget,
  adminTargetOf,
  requestTo,
} from './admin-target.ts'
import { type Messages, runDataTool } from './data-tool.ts'
import { saveBackup } from './save-backup.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'

const usage = `usage: quorate backup FILE|DIRECTORY [--server URL] [options]

Saves a consistent snapshot of a running server, through its admin server and
with an administrator's credentials. The file gets its name only after its
checksums and digest are verified. Only you can read it, and it never replaces
another file. In a DIRECTORY, it is named snapshot.ZXID.TIME.

options
${adminHelp}
  --help                        print this help

exit codes: 0 the backup is saved, 1 it failed, 2 invalid arguments
`

interface BackupArguments {
  readonly destination: string
  readonly target: AdminTarget
}

/** @returns the exit code */
export function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  return runDataTool({ name: 'backup', usage, parse, work }, args, output)
}

function parse(args: string[]): BackupArguments {
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options: adminFlags })
  const [destination = ''] = positionals
  if (destination === '' || positionals.length > 1)
    throw new Error('Name one file or directory for the backup')
  return { destination, target: adminTargetOf(values, 'snapshot') }
}

async function work({ destination, target }: BackupArguments, messages: Messages): Promise<void> {
  await saveBackup(destination, await requestTo(target, messages), messages)
}
