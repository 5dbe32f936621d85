/** The arguments of `quorate log`. */
import { namesDirectory } from '@quorate/data-tools/files/data-directory'
import { pathProblem } from '@quorate/protocol/client/path'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { readTime } from '../arguments/time.ts'
import { readZxid } from '../arguments/zxid.ts'
import type { LogFilter } from './log-filter.ts'

export interface LogArguments {
  readonly action: 'list' | 'verify' | 'recover' | 'chop'
  readonly files: readonly string[]
  readonly wantsJson: boolean
  readonly filter: LogFilter | undefined
  /** The path of the copy. If undefined, the copy is written next to the input file. */
  readonly output: string | undefined
  /** The last transaction that a chop keeps. */
  readonly zxid: Zxid
}

export const logSyntax: Syntax<LogArguments> = defineSyntax({
  name: 'log',
  usage: ['DATADIR[:LOGDIR]|FILE... [options]'],
  description: `Prints the transactions in transaction log files, one per line, and verifies
every checksum. A data directory stands for all its logs, oldest first, one
partition group after the other. The input files are never modified, so the
server may be running.

The format is that of ZooKeeper's TxnLogToolkit, but times are in UTC. You can pass a
printed time to "quorate restore --to-time". The restore includes the transactions at that
time, so to undo a transaction, pass an earlier time. Control characters are escaped.

A server treats a log that has become shorter as damaged. After you replace a file with a
copy from --recover or --chop, run "quorate accept-loss".`,
  operandsMax: Infinity,
  options: {
    path: {
      value: 'PATH',
      read: readPath,
      help: 'print only transactions on this node or below it',
    },
    'from-time': {
      value: 'TIME',
      read: readTime,
      help: 'print only transactions at or after this time, such as 2026-03-01T14:30:00Z',
    },
    'to-time': {
      value: 'TIME',
      read: readTime,
      help: 'print only transactions at or before this time',
    },
    json: { help: 'print one JSON object per line, with the exact data in base64' },
    verify: { help: 'print one summary line per file instead of the transactions' },
    recover: { help: 'copy the transactions before the first damage to FILE.fixed' },
    chop: {
      value: 'ZXID',
      read: readZxid,
      help: 'copy the transactions up to and including ZXID (0x1a or 26) to FILE.chopped',
    },
    output: { value: 'FILE', help: 'write the copy to this file, which must not exist' },
  },
  examples: [
    '/var/lib/quorate --path /app --from-time 2026-03-01T14:00Z',
    '--verify /var/lib/quorate',
    'data/version-2/log.1 --chop 0x1a',
  ],
  exitCodes: {
    0: 'all files are intact, or the copy was written',
    1: 'a file is damaged or torn, or could not be read or written',
  },
  parse(values, files): LogArguments {
    const { json, verify, recover, chop, output } = values
    const { path, 'from-time': fromTimeMs, 'to-time': toTimeMs } = values
    const filter =
      (path ?? fromTimeMs ?? toTimeMs) === undefined ? undefined : { path, fromTimeMs, toTimeMs }
    const parsed = { files, wantsJson: json, filter, output, zxid: chop ?? 0 }
    const isCopy = recover || chop !== undefined
    if (files.length === 0) throw new Error('No log file or data directory was given')
    if (filter !== undefined && (verify || isCopy))
      throw new Error(
        '--path, --from-time and --to-time cannot be combined with --verify, --recover or --chop',
      )
    if ((fromTimeMs ?? -Infinity) > (toTimeMs ?? Infinity))
      throw new Error('--from-time is after --to-time')
    if (isCopy && files.some(namesDirectory))
      throw new Error('--recover and --chop take files, not a directory')
    if ([verify, recover, chop !== undefined].filter(Boolean).length > 1) {
      throw new Error('Use only one of --verify, --recover and --chop')
    }
    if (output !== undefined && !isCopy) {
      throw new Error('--output requires --recover or --chop')
    }
    if (output !== undefined && files.length > 1) {
      throw new Error(`--output takes one input file, but ${files.length} were given`)
    }
    if (recover) return { ...parsed, action: 'recover' }
    if (chop !== undefined) return { ...parsed, action: 'chop' }
    return { ...parsed, action: verify ? 'verify' : 'list' }
  },
})

function readPath(text: string, flag: string): string {
  const path = text.replace(/(.)\/$/, '$1')
  const problem = pathProblem(path)
  if (problem === undefined) return path
  throw new Error(`Invalid ${flag} "${text}": ${problem}`)
}
