/** The options of `quorate ensemble`. Undefined means the value stored in the folder, or the default for a new folder. */
import { groupCountMax } from '@quorate/partition/model/settings'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import { type StorageMode, storageModes } from '@quorate/config/keys/storage-keys'
import { type ObserverRange, parseObserverRange } from '@quorate/config/scaling/autoscale-config'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { consensusOption } from '../arguments/consensus-option.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { whole } from '../arguments/values.ts'

export interface EnsembleOptions {
  readonly folder: string
  /** The number of voters. */
  readonly size: number | undefined
  readonly observers: number | undefined
  /** The first member's client port. 0 picks free ports for all members. */
  readonly clientPort: number | undefined
  readonly consensus?: ConsensusName
  readonly storage?: StorageMode
  /** Comma-separated patterns. Empty turns partitioning off. */
  readonly partitions?: string
  readonly partitionGroups?: string
  readonly tls?: boolean
  /** Applies to this start only. */
  readonly autoscale?: ObserverRange
}

const membersMax = 9

export const ensembleSyntax: Syntax<EnsembleOptions> = defineSyntax({
  name: 'ensemble',
  usage: ['[options]'],
  description: `Runs an ensemble on 127.0.0.1 for development and tests, and prints its
connection string and the address of its web console. Each server is a separate
process and is restarted if it exits. Ctrl-C or SIGTERM stops all servers. The
read-only four-letter words are enabled. The superuser is "admin", with the
password in DIR/admin-password.

Starting again with the same directory restores the same servers, settings and data. To
change the engine, run "quorate convert --to ENGINE DIR".`,
  options: {
    size: {
      value: 'N',
      read: whole({ max: membersMax }),
      help: 'number of voting servers, 1 to 9 (default 3)',
    },
    observers: {
      value: 'N',
      read: whole({ min: 0, max: membersMax }),
      help: 'number of observers, 0 to 9 (default 0)',
    },
    autoscale: {
      value: 'MIN..MAX',
      read: observerRange,
      help: 'add and remove observers as the read load changes, keeping their number in this range (at most 9); applies to this start only',
    },
    consensus: consensusOption(
      'zab, raft or paxos (default zab); the last two need at least two voters',
    ),
    storage: {
      value: 'MODE',
      choices: storageModes,
      help: 'memory or rocksdb (default memory); existing data is converted',
    },
    partitions: {
      value: 'PATTERNS',
      read: patternList,
      help: `partition the tree into the subtrees that match these comma-separated patterns, such as '/tenants/*'; "none" turns it off after "quorate partitions merge"`,
    },
    'partition-groups': {
      value: 'N',
      read: groupCount,
      help: `number of data groups, 0 to ${groupCountMax}, or auto (default auto)`,
    },
    'data-dir': {
      value: 'DIR',
      default: 'quorate-data',
      help: 'directory for data, configuration and logs',
    },
    'client-port': {
      value: 'PORT',
      read: whole({ min: 0, max: 65_000 }),
      help: 'client port of the first server; 0 picks free ports for all (default 2181, 2182 and so on, where they are free)',
    },
    tls: {
      help: 'use mutual TLS for clients and peers, with certificates from a development CA in DIR/tls',
    },
    'no-tls': { help: 'turn TLS off again' },
  },
  examples: ['--size 3', '--consensus raft --tls --data-dir raft-data'],
  exitCodes: { 0: 'the ensemble was stopped', 1: 'it could not start' },
  parse(values): EnsembleOptions {
    const { size, observers, autoscale, consensus, storage, partitions, tls } = values
    const partitionGroups = values['partition-groups']
    return {
      folder: values['data-dir'],
      size,
      observers,
      clientPort: values['client-port'],
      ...(autoscale !== undefined && { autoscale }),
      ...(storage !== undefined && { storage }),
      ...(partitions !== undefined && { partitions }),
      ...(partitionGroups !== undefined && { partitionGroups }),
      ...((tls || values['no-tls']) && { tls }),
      ...(consensus !== undefined && { consensus }),
    }
  },
})

function patternList(text: string): string {
  if (text === 'none') return ''
  return new UnitPatterns(text.split(',').map((pattern) => pattern.trim())).texts.join(',')
}

function groupCount(text: string): string {
  if (text === 'auto' || (/^\d+$/.test(text) && Number(text) <= groupCountMax)) return text
  throw new Error(`Invalid --partition-groups "${text}": expected auto, or 0 to ${groupCountMax}.`)
}

function observerRange(text: string): ObserverRange {
  const range = parseObserverRange(text, membersMax)
  if (range !== undefined) return range
  throw new Error(
    `Invalid --autoscale "${text}": expected MIN..MAX observers, such as 0..4, where MIN is at most MAX and MAX is at most ${membersMax}.`,
  )
}
