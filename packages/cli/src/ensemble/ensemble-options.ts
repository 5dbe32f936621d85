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
  return {
    folder: values['data-dir'],
    size: whole('--size', values.size, { min: 1, max: membersMax }),
    observers: whole('--observers', values.observers, { min: 0, max: membersMax }),
    clientPort: whole('--client-port', values['client-port'], { min: 0, max: 65_000 }),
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

function whole(
  name: string,
  text: string | undefined,
  { min, max }: { readonly min: number; readonly max: number },
): number | undefined {
  if (text === undefined) return undefined
  const value = Number(text)
  if (/^\d+$/.test(text) && value >= min && value <= max) return value
  throw new Error(`Invalid ${name} "${text}": expected a whole number from ${min} to ${max}.`)
}
