/** The arguments of `quorate undo`. */
import { existsSync } from 'node:fs'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { readTime } from '../arguments/time.ts'
import {
  isSystemPath,
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
} from '../connection/tool-session.ts'
import { checkedPath } from '../export/export-format.ts'
import { writeLimitOptions, type WriteLimits, writeLimitsOf } from '../import/write-limits.ts'

export interface UndoArguments extends SessionArguments, WriteLimits {
  readonly root: string
  readonly timeMs: number
  readonly from: string | undefined
  readonly storage: 'memory' | 'rocksdb' | undefined
  readonly writes: boolean
  readonly isJson: boolean
  /** The options on the command line that the reverse command needs too. None is a secret. */
  readonly sharedWords: readonly string[]
}

export const undoSyntax: Syntax<UndoArguments> = defineSyntax({
  name: 'undo',
  usage: ['PATH --to-time TIME [--from BACKUP_DIR] [--yes] [options]'],
  description: `Puts a subtree's values, ACLs, node types and sequence counters back as they
were, while the ensemble runs. Ephemeral nodes and concurrent changes are left
alone. Without --yes, it only shows what it would do.`,
  operandsMax: 1,
  options: {
    'to-time': { value: 'TIME', read: readTime, help: 'such as 2026-03-01T14:30:00Z' },
    from: { value: 'DIR', help: 'a backup or data directory (default: the retained history)' },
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
  examples: ['/app --to-time 2026-03-01T14:30:00Z --yes'],
  exitCodes: { 0: 'the preview or the undo is complete', 1: 'it was refused or is incomplete' },
  parse(values, [path], { given }): UndoArguments {
    const { 'to-time': timeMs, from, storage } = values
    const session = sessionArgumentsOf(values, given)
    if (path === undefined) throw new Error('Name one path to undo')
    if (isSystemPath(session, checkedPath('path', path)))
      throw new Error(`${path} belongs to the servers, and cannot be undone`)
    if (timeMs === undefined) throw new Error('Pass --to-time with a time before the mistake')
    if (from !== undefined && (from === '' || !existsSync(`${from}/.`)))
      throw new Error(`Invalid --from "${from}": expected a readable backup or data directory`)
    const sharedWords = Object.entries(values)
      .filter(([name]) => given.has(name) && !/^(?:to-time|from|yes|json)$/.test(name))
      .flatMap(([name, value]) => (value === true ? [`--${name}`] : [`--${name}`, String(value)]))
    return {
      ...session,
      ...writeLimitsOf(values),
      root: path,
      timeMs,
      from,
      storage,
      writes: values.yes,
      isJson: values.json,
      sharedWords,
    }
  },
})
