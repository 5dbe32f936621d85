/** The arguments of `quorate convert`. */
import { resolve } from 'node:path'
import type { ConversionRequest } from '@quorate/data-tools/convert/conversion-plan'
import type { StorageRequest } from '@quorate/data-tools/convert/storage-conversion'
import { absoluteName } from '@quorate/data-tools/files/data-directory'
import { shellWord } from '@quorate/log/tools/printable-text'
import { consensusOption } from '../arguments/consensus-option.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'

export type ConvertArguments = { readonly paths: readonly string[] } & (
  | { readonly action: 'abort' }
  | ({ readonly action: 'engine'; readonly isDryRun: boolean } & ConversionRequest)
  | ({ readonly action: 'storage' } & StorageRequest)
)

export const convertSyntax: Syntax<ConvertArguments> = defineSyntax({
  name: 'convert',
  usage: [
    '--to ENGINE --yes SERVER... [options]',
    '--abort SERVER...',
    '--storage MODE --yes SERVER...',
  ],
  description: `Changes the consensus engine of a stopped ensemble. Every member, including
observers, gets the most recent history and a later epoch. If the command is
interrupted, run it again; a server refuses to start until it is converted.

SERVER is the path of a zoo.cfg, which the command updates. A server without server.N
lines can be named as DATADIR[:LOGDIR] instead; then add the new setting to that server's
command line yourself. The --data-dir of "quorate ensemble" names all its servers.

If the members are on different machines, run the command on each machine with
that machine's SERVER and --exchange. Pass the exchange directory from machine
to machine, or share it, and repeat until the command has exited with 0 on each.

With --storage, it converts the data of each listed server to another storage
mode. The other members may keep running. The memory mode uses the files of
Apache ZooKeeper. The tree need not fit in memory.

Both --to and --storage convert all groups of a partitioned server.`,
  operandsMax: Infinity,
  options: {
    to: consensusOption('zab, raft or paxos'),
    storage: { value: 'MODE', choices: ['memory', 'rocksdb'], help: 'memory or rocksdb' },
    yes: { help: 'confirm the conversion (required)' },
    'dry-run': { help: 'check the servers and print the plan; change nothing' },
    exchange: {
      value: 'DIR',
      help: 'a new directory through which the machines compare and copy their data',
    },
    without: {
      value: 'IDS',
      multiple: true,
      help: 'leave out unavailable members, such as 3 or 4,5; a majority of the voters must take part',
    },
    abort: { help: 'cancel a conversion that is still waiting for other members' },
  },
  examples: ['--to raft --yes quorate-data', '--storage rocksdb --dry-run /var/lib/quorate'],
  exitCodes: {
    0: 'the listed servers are converted, or the dry run or abort succeeded',
    1: 'a file could not be written; fix the error and run the command again',
    2: 'invalid arguments, missing or inconsistent members, or an unsupported setting',
    3: 'a server is running, or its files or the exchange directory are unusable',
    4: 'the listed servers cannot start yet; run the command for the other members',
  },
  parse(values, operands): ConvertArguments {
    if (operands.length === 0)
      throw new Error('No server was given. List the zoo.cfg or the data directory of each one')
    if (operands.includes('') || values.exchange === '') throw new Error('A path is empty')
    const paths = operands.map(absoluteName)
    const { storage, 'dry-run': isDryRun } = values
    if (storage !== undefined) {
      if (values.abort || values.without.length > 0 || (values.to ?? values.exchange) !== undefined)
        throw new Error('--storage cannot be combined with --to, --exchange, --without or --abort')
      requireConfirmation(values.yes || isDryRun)
      return { action: 'storage', storage, paths, isDryRun }
    }
    if (values.abort) {
      if (values['dry-run']) throw new Error('--abort cannot be combined with --dry-run')
      return { action: 'abort', paths }
    }
    const { to } = values
    if (to === undefined)
      throw new Error('Name the new engine with --to, or the storage mode with --storage')
    requireConfirmation(values.yes || isDryRun)
    const without = serverIdsOf(values.without)
    const exchange = values.exchange === undefined ? undefined : resolve(values.exchange)
    const words = [
      'quorate',
      'convert',
      '--to',
      to,
      '--yes',
      ...(exchange === undefined ? [] : ['--exchange', exchange]),
      ...(without.length === 0 ? [] : ['--without', without.join(',')]),
      ...paths,
    ]
    const command = words.map(shellWord).join(' ')
    return { action: 'engine', isDryRun, paths, to, without, exchange, command }
  },
})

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
