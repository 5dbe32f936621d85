/** The arguments of `quorate convert`. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import type { ConsensusName } from '@quorate/server'
import { shellWord } from '../arguments/command-line.ts'
import { parseConsensusOption } from '../arguments/consensus-option.ts'

export type ConvertArguments =
  | { readonly action: 'abort'; readonly paths: readonly string[] }
  | ({ readonly action: 'convert' | 'dry-run'; readonly paths: readonly string[] } & Request)
  | ({ readonly action: 'storage' } & StorageRequest)

/** A change of the storage mode. */
export interface StorageRequest {
  readonly storage: 'memory' | 'rocksdb'
  readonly paths: readonly string[]
  readonly isDryRun: boolean
}

/** What a conversion is asked to do. */
export interface Request {
  readonly to: ConsensusName
  /** The ids of the members that do not take part, in ascending order. */
  readonly without: readonly number[]
  /** The absolute path of the directory that is shared with other machines. */
  readonly exchange: string | undefined
  /** The command line that resumes the conversion, from any working directory. */
  readonly command: string
}

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseConvertArguments(args: readonly string[]): ConvertArguments {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      to: { type: 'string' },
      storage: { type: 'string' },
      yes: { type: 'boolean', default: false },
      'dry-run': { type: 'boolean', default: false },
      exchange: { type: 'string' },
      without: { type: 'string', multiple: true, default: [] },
      abort: { type: 'boolean', default: false },
    },
  })
  if (positionals.length === 0)
    throw new Error('No server was given. List the zoo.cfg of each one, or an ensemble directory')
  if (positionals.includes('') || values.exchange === '') throw new Error('A path is empty')
  const paths = positionals.map((path) => resolve(path))
  const { storage, 'dry-run': isDryRun } = values
  if (storage !== undefined) {
    if (storage !== 'memory' && storage !== 'rocksdb')
      throw new Error(`Invalid --storage "${storage}": expected memory or rocksdb`)
    if (values.abort || values.without.length > 0 || (values.to ?? values.exchange) !== undefined)
      throw new Error('--storage cannot be combined with --to, --exchange, --without or --abort')
    requireConfirmation(values.yes || isDryRun)
    return { action: 'storage', storage, paths, isDryRun }
  }
  if (values.abort) {
    if (values['dry-run']) throw new Error('--abort cannot be combined with --dry-run')
    return { action: 'abort', paths }
  }
  if (values.to === undefined)
    throw new Error('Name the new engine with --to, or the storage mode with --storage')
  const to = parseConsensusOption('--to', values.to)
  requireConfirmation(values.yes || isDryRun)
  const without = serverIdsOf(values.without)
  const exchange = values.exchange === undefined ? undefined : resolve(values.exchange)
  const command = [
    'quorate',
    'convert',
    '--to',
    to,
    '--yes',
    ...(exchange === undefined ? [] : ['--exchange', exchange]),
    ...(without.length === 0 ? [] : ['--without', without.join(',')]),
    ...paths,
  ]
  const action = values['dry-run'] ? 'dry-run' : 'convert'
  return { action, paths, to, without, exchange, command: command.map(shellWord).join(' ') }
}

function requireConfirmation(isConfirmed: boolean): void {
  if (!isConfirmed)
    throw new Error('A conversion changes files and requires --yes. Use --dry-run to preview it')
}

function serverIdsOf(lists: readonly string[]): readonly number[] {
  const texts = lists.flatMap((list) => list.split(','))
  const wrong = texts.find((text) => !/^\d{1,15}$/.test(text))
  if (wrong !== undefined)
    throw new Error(`Invalid --without "${wrong}": expected server ids, such as 3 or 4,5`)
  return [...new Set(texts.map(Number))].toSorted((a, b) => a - b)
}
