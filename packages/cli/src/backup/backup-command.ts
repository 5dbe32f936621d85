/** `quorate backup`: saves a verified snapshot of a running server. */
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import {
  adminOptions,
  type AdminTarget,
  adminTargetOf,
  requestTo,
} from '../connection/admin-target.ts'
import type { Messages } from '../terminal/messages.ts'
import { pipeBackup, saveBackup } from './save-backup.ts'

interface BackupArguments {
  readonly destination: string
  readonly target: AdminTarget
}

const syntax = defineSyntax({
  name: 'backup',
  usage: ['FILE|DIRECTORY|- [options]'],
  description: `Saves a consistent snapshot of a running server, through its admin server and
with an administrator's credentials. The file gets its name only after its
checksums and digest are verified. Only you can read it, and it never replaces
another file. In a DIRECTORY, it is named snapshot.ZXID.TIME.

"-" writes the backup to standard output, after verifying it in a temporary file
in TMPDIR. "quorate restore" accepts a gzipped backup.`,
  operandsMax: 1,
  options: adminOptions,
  examples: [
    '/backups --server zk1,zk2,zk3 --digest-user admin',
    '- --digest-user admin | gzip > backup.gz',
  ],
  exitCodes: { 0: 'the backup is saved', 1: 'it failed' },
  parse(values, [destination = ''], { given }): BackupArguments {
    if (destination === '') throw new Error('Name one file or directory for the backup')
    if (destination === '-' && process.stdout.isTTY)
      throw new Error(
        'A backup is binary, and standard output is a terminal. Redirect it, or name a file',
      )
    return { destination, target: adminTargetOf(values, given, 'snapshot') }
  },
})

export const run: Command = defineCommand(syntax, work)

async function work({ destination, target }: BackupArguments, messages: Messages): Promise<void> {
  const request = await requestTo(target, messages)
  if (destination === '-') await pipeBackup(request, messages)
  else await saveBackup(destination, request, messages)
}
