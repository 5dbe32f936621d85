/** `quorate backup`: saves a verified snapshot of a running server, or lists scheduled backups. */
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax } from '../arguments/syntax.ts'
import { commandRequest } from '../connection/admin-request.ts'
import {
  adminOptions,
  type AdminTarget,
  adminTargetOf,
  adminServerOf,
} from '../connection/admin-target.ts'
import { pipeBackup, saveBackup } from './save-backup.ts'

type BackupArguments =
  | { readonly destination: string; readonly target: AdminTarget }
  | { readonly location: string; readonly isJson: boolean }

const syntax = defineSyntax({
  name: 'backup',
  usage: ['FILE|DIRECTORY|- [options]', '--list DIRECTORY [--json]'],
  description: `Saves a consistent snapshot of a running server, through its admin server and with
an administrator's credentials. The backup's checksums and digest are verified. Only you
can read the file, and it never replaces another file. In a DIRECTORY, it is named
snapshot.ZXID.TIME.

"-" writes the backup to standard output, after verifying it in a temporary file
in TMPDIR. "quorate restore" accepts a gzipped backup.

A FILE or DIRECTORY may be s3://BUCKET/PATH. The command then reads the AWS_* variables,
and needs space in TMPDIR. If DIRECTORY does not exist yet, end its name with a slash.`,
  operandsMax: 1,
  options: {
    list: { help: 'list the scheduled backups in DIRECTORY, and the times that they can restore' },
    json: { help: 'print the list as one object' },
    ...adminOptions,
  },
  examples: [
    '/backups --server zk1,zk2,zk3 --digest-user admin',
    '- --digest-user admin | gzip > backup.gz',
    '--list s3://bucket/prefix',
  ],
  exitCodes: {
    0: 'the backup is saved, or backups are listed',
    1: 'the command failed, or --list found no backups',
  },
  parse(values, [destination = ''], { given }): BackupArguments {
    if (values.list && destination === '') throw new Error('Name the quorate.backup.dir to list')
    if (values.list) return { location: destination, isJson: values.json }
    if (values.json) throw new Error('--json requires --list')
    if (destination === '') throw new Error('Name one file or directory for the backup')
    if (destination === '-' && process.stdout.isTTY)
      throw new Error(
        'A backup is binary, and standard output is a terminal. Redirect it, or name a file',
      )
    return { destination, target: adminTargetOf(values, given) }
  },
})

export const run: Command = defineCommand(syntax, async (options, messages, output) => {
  if ('location' in options)
    return await (await import('./list-backups.ts')).listBackups(options, messages, output)
  const { destination, target } = options
  const request = commandRequest(await adminServerOf(target, messages), 'snapshot')
  if (destination === '-') await pipeBackup(request, messages)
  else await saveBackup(destination, request, messages)
  return 0
})
