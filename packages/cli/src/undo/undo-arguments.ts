/** The arguments of `quorate undo`. */
import { existsSync, statSync } from 'node:fs'
import type { UndoTarget } from '@quorate/data-tools/undo/undo-request'
import { isSystemPath } from '@quorate/data-tools/subtree/export-format'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { readTime } from '../arguments/time.ts'
import { UsageError } from '../arguments/usage-error.ts'
import {
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
} from '../connection/tool-session.ts'
import { writeLimitOptions, type WriteLimits, writeLimitsOf } from '../import/write-limits.ts'
import { readZxid } from '../arguments/zxid.ts'
import { givenWords } from './undo-words.ts'

export interface UndoArguments extends SessionArguments, WriteLimits, UndoTarget {
  readonly root: string
  readonly partial: boolean
  readonly counterAdvice: string
  readonly isFromFile: boolean
  readonly isInBucket: boolean
  readonly from: string | undefined
  readonly storage: 'memory' | 'rocksdb' | undefined
  readonly writes: boolean
  readonly isJson: boolean
  /** The options on the command line that the reverse command needs too. None is a secret. */
  readonly sharedWords: readonly string[]
}

const pointAdvice = 'Pass --deleted, or --to-time with a time before the mistake'

export const undoSyntax: Syntax<UndoArguments> = defineSyntax({
  name: 'undo',
  usage: [
    'PATH --deleted [--yes] [options]',
    'PATH --to-time TIME | --to-zxid ZXID | --from FILE [--yes] [options]',
  ],
  description: `Restores a subtree's values, ACLs, node types and sequence counters while the
ensemble runs. --deleted undoes one series of deletes by one session, normally the latest,
and keeps newer writes; add --to-time or --to-zxid to select another series. Without
--deleted, the whole subtree goes back to the given time, zxid or backup. Ephemeral nodes
and concurrent changes are left alone. Without --yes, it only shows what it would do.`,
  operandsMax: 1,
  options: {
    deleted: { help: 'find a delete at or below PATH, and undo only that' },
    'to-time': {
      value: 'TIME',
      read: readTime,
      help: 'the time to go back to, such as 2026-03-01T14:30:00Z',
    },
    'to-zxid': { value: 'ZXID', read: readZxid, help: 'the last change to keep' },
    from: {
      value: 'PATH',
      help: 'a backup file, a backup or data directory, or s3://BUCKET/PATH (default: the servers)',
    },
    partial: {
      help: 'if some old values are no longer retained, list those nodes and restore the rest',
    },
    yes: { help: 'make the changes' },
    json: { help: 'print one object that lists every path' },
    storage: {
      value: 'MODE',
      choices: ['memory', 'rocksdb'],
      help: 'rocksdb loads the backup into TMPDIR instead of memory',
    },
    ...writeLimitOptions,
    ...sessionOptions,
  },
  examples: ['/app --deleted', '/app --to-time 2026-03-01T14:30:00Z --yes'],
  exitCodes: { 0: 'the preview or the undo is complete', 1: 'it was refused or is incomplete' },
  parse(values, [path], { given }): UndoArguments {
    const { 'to-time': toTimeMs, 'to-zxid': toZxid, deleted, partial, from, storage } = values
    const session = sessionArgumentsOf(values, given)
    if (path === undefined) throw new Error('Name one path to undo')
    if (isSystemPath(session, checkedPath('path', path)))
      throw new Error(`${path} belongs to the servers, and cannot be undone`)
    const isInBucket = /^s3:\/\//i.test(from ?? '')
    if (from !== undefined && !isInBucket && !existsSync(from))
      throw new Error(
        `Invalid --from "${from}": expected a backup file, or a readable backup or data directory`,
      )
    const isFromFile = from !== undefined && !isInBucket && !statSync(from).isDirectory()
    if (!deleted && !isFromFile && !isInBucket && (toTimeMs ?? toZxid) === undefined)
      throw new Error(pointAdvice)
    if (!deleted && toTimeMs !== undefined && toZxid !== undefined)
      throw new Error('Pass either --to-time or --to-zxid')
    return {
      ...session,
      ...writeLimitsOf(values),
      counterAdvice: ', and on Apache ZooKeeper a higher --sequence-steps',
      root: path,
      toTimeMs,
      toZxid,
      deleted,
      partial,
      isFromFile,
      isInBucket,
      from,
      storage,
      writes: values.yes,
      isJson: values.json,
      sharedWords: givenWords(values, given, [
        'storage',
        ...Object.keys({ ...writeLimitOptions, ...sessionOptions }),
      ]),
    }
  },
})

/** Only the store knows whether a URL names a file. @throws UsageError, DataToolError */
export async function withSourceKind(options: UndoArguments): Promise<UndoArguments> {
  if (!options.isInBucket) return options
  const isFromFile = await (await import('../backup/bucket-location.ts')).isObject(options.from!)
  if (!options.deleted && !isFromFile && (options.toTimeMs ?? options.toZxid) === undefined)
    throw UsageError.withAdvice(new Error(pointAdvice), 'undo', 'options')
  return { ...options, isFromFile }
}
