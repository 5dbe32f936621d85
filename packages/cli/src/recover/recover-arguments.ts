/** The arguments of `quorate recover`. */
import { parseArgs } from 'node:util'

/** A survivor as it was named on the command line: `ZOO.CFG`, `ZOO.CFG:DATADIR[:LOGDIR]` or `DATADIR[:LOGDIR]`. */
export interface SurvivorName {
  readonly text: string
  /** Undefined for a bare data directory. */
  readonly configFile: string | undefined
  /** If undefined, zoo.cfg gives the directory. */
  readonly dataDir: string | undefined
  readonly dataLogDir: string | undefined
}

export interface RecoverArguments {
  readonly action: 'plan' | 'commit'
  readonly survivors: readonly SurvivorName[]
  readonly wantsJson: boolean
  /** How many transactions of a survivor are listed. */
  readonly listedMax: number
}

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseRecoverArguments(args: readonly string[]): RecoverArguments {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      plan: { type: 'boolean', default: false },
      commit: { type: 'boolean', default: false },
      yes: { type: 'boolean', default: false },
      'dry-run': { type: 'boolean', default: false },
      'data-dir': { type: 'string', multiple: true, default: [] },
      list: { type: 'string', default: '20' },
      json: { type: 'boolean', default: false },
    },
  })
  const { plan, commit, yes } = values
  const survivors = [
    ...positionals.map(configName),
    ...values['data-dir'].map((text) => dataName(text)),
  ]
  const parsed = { survivors, wantsJson: values.json, listedMax: countOf(values.list) }
  if (plan === commit) throw new Error('Use exactly one of --plan and --commit')
  if (survivors.length === 0)
    throw new Error('No survivor was given. List the zoo.cfg or the data directory of each one')
  if (plan || values['dry-run']) return { ...parsed, action: 'plan' }
  if (!yes)
    throw new Error('--commit changes files and requires --yes. Use --plan to preview the changes')
  return { ...parsed, action: 'commit' }
}

function configName(text: string): SurvivorName {
  const [configFile, dataDir, dataLogDir] = partsOf(text, 3)
  return { text, configFile, dataDir, dataLogDir }
}

function dataName(text: string): SurvivorName {
  const [dataDir, dataLogDir] = partsOf(text, 2)
  return { text, configFile: undefined, dataDir, dataLogDir }
}

function partsOf(text: string, countMax: number): readonly string[] {
  const parts = text.split(':')
  if (parts.length <= countMax && parts.every((part) => part !== '')) return parts
  throw new Error(
    `"${text}" is not a valid survivor. Expected ZOO.CFG[:DATADIR[:LOGDIR]] or --data-dir DATADIR[:LOGDIR]`,
  )
}

function countOf(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text)
  throw new Error(`--list ${text} is not valid. Expected a number of transactions`)
}
