/** The options of `quorate ensemble`. Undefined means the value stored in the folder, or the default for a new folder. */
import { parseArgs } from 'node:util'
import { groupCountMax, UnitPatterns } from '@quorate/partition/settings'
import {
  type ConsensusName,
  type ObserverRange,
  parseObserverRange,
  type StorageMode,
  storageModes,
} from '@quorate/server'
import { wholeNumber } from '../arguments/command-line.ts'
import { parseConsensusOption } from '../arguments/consensus-option.ts'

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

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseEnsembleArguments(args: readonly string[]): EnsembleOptions {
  const { values } = parseArgs({
    args: [...args],
    allowNegative: true,
    options: {
      size: { type: 'string' },
      observers: { type: 'string' },
      autoscale: { type: 'string' },
      consensus: { type: 'string' },
      storage: { type: 'string' },
      partitions: { type: 'string' },
      'partition-groups': { type: 'string' },
      'data-dir': { type: 'string', default: 'quorate-data' },
      'client-port': { type: 'string' },
      tls: { type: 'boolean' },
    },
  })
  const number = (name: 'size' | 'observers' | 'client-port', min: number, max: number) =>
    values[name] === undefined ? undefined : wholeNumber(`--${name}`, values[name], { min, max })
  return {
    folder: values['data-dir'],
    size: number('size', 1, membersMax),
    observers: number('observers', 0, membersMax),
    clientPort: number('client-port', 0, 65_000),
    ...(values.autoscale !== undefined && { autoscale: observerRange(values.autoscale) }),
    ...(values.storage !== undefined && { storage: storageMode(values.storage) }),
    ...(values.partitions !== undefined && { partitions: patternList(values.partitions) }),
    ...(values['partition-groups'] !== undefined && {
      partitionGroups: groupCount(values['partition-groups']),
    }),
    ...(values.tls !== undefined && { tls: values.tls }),
    ...(values.consensus !== undefined && {
      consensus: parseConsensusOption('--consensus', values.consensus),
    }),
  }
}

function patternList(text: string): string {
  if (text === 'none') return ''
  return new UnitPatterns(text.split(',').map((pattern) => pattern.trim())).texts.join(',')
}

function groupCount(text: string): string {
  if (text === 'auto' || (/^\d+$/.test(text) && Number(text) <= groupCountMax)) return text
  throw new Error(`Invalid --partition-groups "${text}": expected auto, or 0 to ${groupCountMax}.`)
}

function storageMode(text: string): StorageMode {
  const mode = storageModes.find((each) => each === text)
  if (mode !== undefined) return mode
  throw new Error(`Invalid --storage "${text}": expected ${storageModes.join(' or ')}.`)
}

function observerRange(text: string): ObserverRange {
  const range = parseObserverRange(text, membersMax)
  if (range !== undefined) return range
  throw new Error(
    `Invalid --autoscale "${text}": expected MIN..MAX observers, such as 0..4, where MIN is at most MAX and MAX is at most ${membersMax}.`,
  )
}
