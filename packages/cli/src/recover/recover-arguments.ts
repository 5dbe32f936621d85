/** The arguments of `quorate recover`. */
import type { RecoveryRequest } from '@quorate/data-tools/recover/recover-servers'
import type { SurvivorName } from '@quorate/data-tools/recover/survivor'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'

export interface RecoverArguments extends RecoveryRequest {
  readonly wantsJson: boolean
  /** How many transactions of a survivor, and units of a group, are listed. */
  readonly listedMax: number
}

export const recoverSyntax: Syntax<RecoverArguments> = defineSyntax({
  name: 'recover',
  usage: [
    '--plan SURVIVOR... [--list N] [--json]',
    '--commit --yes SURVIVOR... [--accept-lost-units] [--json]',
  ],
  description: `Rebuilds an ensemble that has permanently lost a majority of its voters. Stop
every server whose data survived, and list each one (or a local copy of its
files) as a SURVIVOR in one of these forms:

  DATADIR[:LOGDIR]             its data, if it used --bootstrap or --join
  ZOO.CFG                      its configuration file, which locates its data
  ZOO.CFG:DATADIR[:LOGDIR]     its configuration file, with the data elsewhere
  --data-dir DATADIR[:LOGDIR]  its data only; you then edit its zoo.cfg yourself

A partitioned ensemble needs recovery if any of its groups has lost its majority. Stop and
list all remaining servers of the ensemble, even if the other groups are intact.`,
  operandsMax: Infinity,
  options: {
    plan: {
      help: "change nothing; show each survivor's history, which history is the most recent, which writes may be lost, and what --commit would do",
    },
    commit: {
      help: 'make the survivors a new ensemble with the most recent history, in a later epoch; changed files are backed up in DATADIR/recover-EPOCH/before',
    },
    yes: { help: 'confirm --commit (required)' },
    'dry-run': { help: 'with --commit, show only the plan' },
    'data-dir': {
      value: 'DATADIR[:LOGDIR]',
      multiple: true,
      read: dataName,
      help: 'a survivor without its zoo.cfg; can be repeated',
    },
    list: {
      value: 'N',
      read: countOf,
      default: '20',
      help: 'list at most N transactions per survivor, and N units per group',
    },
    'accept-lost-units': {
      help: 'commit even if no survivor has a complete copy of a unit (a subtree of a partitioned tree)',
    },
    json: { help: 'print one JSON object' },
  },
  examples: ['--plan zoo.cfg', '--commit --yes zoo.cfg'],
  exitCodes: {
    0: 'the plan was printed, or the commit finished',
    1: 'the recovery failed or was refused, or a server that was assumed lost is reachable',
    2: 'invalid arguments, or survivors that are inconsistent with each other',
    3: "a survivor's files are unusable, or a running server has locked them",
    4: 'the survivors still form a quorum, in every group; nothing was changed',
  },
  parse(values, operands): RecoverArguments {
    const { plan, commit, yes } = values
    const survivors = [...operands.map(configName), ...values['data-dir']]
    const parsed = {
      survivors,
      wantsJson: values.json,
      acceptsLostUnits: values['accept-lost-units'],
      listedMax: values.list,
    }
    if (plan === commit) throw new Error('Use exactly one of --plan and --commit')
    if (survivors.length === 0)
      throw new Error('No survivor was given. List the zoo.cfg or the data directory of each one')
    if (plan || values['dry-run']) return { ...parsed, action: 'plan' }
    if (!yes)
      throw new Error(
        '--commit changes files and requires --yes. Use --plan to preview the changes',
      )
    return { ...parsed, action: 'commit' }
  },
})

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
