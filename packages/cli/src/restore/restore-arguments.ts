/** The arguments of `quorate restore`. */
import { existsSync } from 'node:fs'
import type { RestoreRequest } from '@quorate/data-tools/restore/restoration'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { readTime } from '../arguments/time.ts'
import { whole } from '../arguments/values.ts'
import { checkInputName } from '../backup/piped-input.ts'
import { readZxid } from '../arguments/zxid.ts'

export const restoreSyntax: Syntax<RestoreRequest> = defineSyntax({
  name: 'restore',
  usage: [
    'BACKUP DATADIR[:LOGDIR]... [options]',
    'BACKUP [ID=]ZOO.CFG... [options]',
    'BACKUP ZOO.CFG --output DIR [options]',
  ],
  description: `Builds the data directories of stopped servers from a backup. A backup file may
be gzipped, and "-" reads it from standard input.

For an ensemble that uses --bootstrap and --join, name one empty or missing DATADIR. Then
start every server with its usual command: the restored one creates a new ensemble, and
the others join it with empty directories. Restore a standalone server in the same way.

To keep the ensemble's membership instead, restore every member, including observers. For
a member that used --bootstrap or --join, name its data directory. For any other member,
name its zoo.cfg, with ID= if the myid file is missing. The --data-dir of "quorate
ensemble" names all members.

All sessions end, their ephemeral nodes are deleted, and zxids continue in a
later epoch. If the command is interrupted, run it again.

The latest users and grants stay in effect, if they are in the replaced data or in later
backups or logs.

BACKUP may also be a quorate.backup.dir, or a server's dataDir. Both contain transaction
logs, so the command restores the latest state unless you name an earlier point. A backup
file or directory may be s3://BUCKET/PATH, as for "quorate backup".`,
  operandsMax: Infinity,
  options: {
    output: { value: 'DIR', help: 'build DIR/server-ID for every member, to copy to its machine' },
    logs: {
      value: 'DIR',
      multiple: true,
      help: 'replay the transaction logs in DIR after the backup; for a partitioned ensemble, repeat the option to supply the logs of all groups',
    },
    'to-zxid': {
      value: 'ZXID',
      read: readZxid,
      help: 'stop after this transaction (not with partitions)',
    },
    'to-time': {
      value: 'TIME',
      read: readTime,
      help: 'stop at this time, such as 2026-03-01T14:30:00Z',
    },
    replace: { help: 'move existing data into version-2/replaced-EPOCH' },
    'old-access': {
      help: "restore the backup's users and grants, even those that were removed later",
    },
    epoch: {
      value: 'N',
      read: whole(),
      help: 'the epoch to continue in (default: the highest known + 1000)',
    },
    storage: {
      value: 'MODE',
      choices: ['memory', 'rocksdb'],
      help: "rocksdb prepares the tree on disk, so that it need not fit in memory (default: the servers' mode, or memory for an empty directory)",
    },
    'dry-run': { help: 'verify the backup and the logs, and change nothing' },
  },
  examples: ['backup.snap /var/lib/quorate', 'backup.snap zoo.cfg --replace'],
  exitCodes: { 0: 'the listed servers are restored', 1: 'a failure' },
  parse(values, operands): RestoreRequest {
    const [backup, ...servers] = operands
    const { output, logs, epoch, 'to-zxid': zxid, 'to-time': time } = values
    if (backup === undefined || servers.length === 0)
      throw new Error('Name the backup, and then a data directory or the zoo.cfg of each server')
    checkInputName(backup)
    if ([...operands, output, ...logs].includes('')) throw new Error('A path is empty')
    if (output !== undefined && servers.length > 1) throw new Error('--output takes one zoo.cfg')
    if (zxid !== undefined && time !== undefined)
      throw new Error('Use only one of --to-zxid and --to-time')
    if ([...servers, output ?? ''].some(isBucketUrl))
      throw new Error('A restore cannot write to a bucket. Name the backup first')
    const problem = pointProblem({ backup, logs, toZxid: zxid, toTimeMs: time })
    if (problem !== undefined && !isBucketUrl(backup)) throw new Error(problem)
    return {
      backup,
      servers,
      output,
      logs,
      toZxid: zxid,
      toTimeMs: time,
      epoch,
      storage: values.storage,
      replaces: values.replace,
      usesOldAccess: values['old-access'],
      isDryRun: values['dry-run'],
    }
  },
})

/** A single file has only one state. */
export function pointProblem({
  backup,
  logs,
  toZxid,
  toTimeMs,
}: Pick<RestoreRequest, 'backup' | 'logs' | 'toZxid' | 'toTimeMs'>): string | undefined {
  if ((toZxid ?? toTimeMs) === undefined || logs.length > 0 || existsSync(`${backup}/.`))
    return undefined
  return `--to-zxid and --to-time require --logs, because ${backup} is not a directory`
}
