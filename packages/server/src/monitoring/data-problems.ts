/**
 * The replicas whose data is damaged, in dispute or of another ledger, and their lines in `srvr`. A line names its server, because a server without a quorum
 * reports its ID nowhere else. It omits the reason, which contains file paths.
 *
 *     line = "Data: " state " server=" id [" group=" id] [the fields of two-ledgers.ts]
 */
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import {
  describeChoices,
  describeLedgers,
  ledgerFields,
  parseLedgerFields,
  type TwoLedgers,
} from './two-ledgers.ts'

export const dataStates = [
  'damaged',
  'outvoted',
  'verifying',
  'disputed',
  'unsaved',
  'diverged',
] as const
/**
 * `damaged`: the replica waits for a repair, or receives it. `unsaved`: it serves, but lacks files that a restart needs.
 * `diverged`: it stays out, because the ledger of other members lacks its commits. The others are the states of a digest dispute.
 */
export type DataState = (typeof dataStates)[number]

export interface DataProblem {
  readonly state: DataState
  readonly serverId: number
  /** 0 for the root group, and without partitions. */
  readonly group: number
  /** Present in the state `diverged`. */
  readonly ledgers?: TwoLedgers
}

const linePattern = new RegExp(
  `^Data: (${dataStates.join('|')}) server=(\\d{1,16})(?: group=(\\d{1,9}))?( .*)?$`,
  'gm',
)
const lineCountMax = 1_024

export function dataStateOf(replica: ServerReplica): DataState | undefined {
  if (replica.damage !== undefined) return 'damaged'
  const lacksFiles =
    replica.upkeep?.isUnsaved === true || replica.upkeep?.creationFailure !== undefined
  return replica.inspection.disputeState ?? (lacksFiles ? 'unsaved' : undefined)
}

export function dataLines(problems: readonly DataProblem[] = []): string {
  const lineOf = ({ state, serverId, group, ledgers }: DataProblem): string =>
    `Data: ${state} server=${serverId}${group === 0 ? '' : ` group=${group}`}${ledgers ? ledgerFields(ledgers) : ''}\n`
  return problems.map(lineOf).join('')
}

export function parseDataLines(text: string): DataProblem[] {
  const matches = [...text.matchAll(linePattern)].slice(0, lineCountMax)
  return matches.map(([, state, id, group = 0, fields = '']) => {
    const serverId = Number(id)
    const ledgers = parseLedgerFields(serverId, fields)
    return {
      state: state as DataState,
      serverId,
      group: Number(group),
      ...(ledgers && { ledgers }),
    }
  })
}

const explanationByState: Readonly<Record<DataState, string>> = {
  damaged:
    'is damaged. This replica neither votes nor serves until a leader has repaired it. Its log gives the reason.',
  outvoted:
    "differs from the majority's, and is not served. If no repair follows, look for DIGEST_OUTVOTED in its log.",
  diverged:
    'has committed writes that the history of other servers lacks, so this replica keeps its files and stays out.',
  verifying: 'has an unexpected digest, and is being compared with that of the other servers.',
  disputed:
    'is in a digest dispute that no majority has settled, and may be the good copy. Keep the files of every server, and look for DIGEST_DISPUTED in its log.',
  unsaved:
    'would not survive a restart, because files are missing or damaged. Writes are refused unless a quorum of other servers can store them. Keep the server running, and first save the data with "quorate backup FILE", or with "quorate export /" if a RocksDB store has been deleted. Then mount or repair the directory that FILE_CHECK_FAILED or DIRECTORY_UNWRITABLE in its log names, and wait a minute. If this note stays, restore what you have saved.',
}

/** Sentences for `quorate status` and the console. */
export function describeDataProblem({ state, serverId, group, ledgers }: DataProblem): string {
  const owner = group === 0 ? `server ${serverId}` : `group ${group} on server ${serverId}`
  const details = ledgers ? [...describeLedgers(ledgers), ...describeChoices(ledgers)] : []
  return [`The data of ${owner} ${explanationByState[state]}`, ...details].join(' ')
}

/** Empty unless the repairs are repeated. */
export function describeRepairs(server: string | number, repairCount = 0): string[] {
  if (repairCount < 2) return []
  return [`Server ${server} has been repaired ${repairCount} times. Its disk is probably failing.`]
}
