/**
 * A targeted mutant: a deliberate bug, made by editing the source of a few files while they are loaded. The shipped code has no switch for
 * it.
 */
import { stripTypeScriptTypes } from 'node:module'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { StorageChoice } from '../../src/store/storage-choice.ts'
import type { Race } from '../partitions/races.ts'
import type { HoldScenario } from '../scenarios/hold-scenarios.ts'
import type { LeaseScenario } from '../scenarios/lease-scenarios.ts'
import type { LogScenario } from '../scenarios/log-scenarios.ts'
import type { RequestScenario } from '../scenarios/request-scenarios.ts'

export interface SourceEdit {
  /** Relative to `packages/`. */
  readonly file: string
  /** Stands there exactly once. */
  readonly original: string
  /** What takes its place. Types are not checked: it may add properties that no class declares. */
  readonly replacement: string
}

export interface Mutant {
  readonly name: string
  /** Where ZooKeeper had it. */
  readonly jira?: string
  /** What goes wrong, as a sentence. */
  readonly explanation: string
  /** The engine that the runs use; by default Zab. */
  readonly consensus?: ConsensusName
  /** A scripted schedule that takes the place of the random faults. */
  readonly scenario?: LogScenario | HoldScenario | LeaseScenario | RequestScenario | undefined
  readonly edits: readonly SourceEdit[]
  /** Processes that use recipes are added to the default mix, the same for all of these mutants. */
  readonly hasRecipes?: boolean
  /** Processes that are members of something by recipes take the place of most other clients. */
  readonly hasMembers?: boolean
  /** Several processes read change streams. Otherwise none does, so that their checker does not report the bug first. */
  readonly hasStreams?: boolean
  /** The runs keep the readers of streams and histories that default seeds have. */
  readonly hasDefaultReaders?: boolean
  /** Two clients flood the servers while an administrator changes the limits. */
  readonly hasFloods?: boolean
  /** An administrator changes the grants and passwords of three clients. */
  readonly hasTenants?: boolean
  /** Every run is long and steadily loaded, as only one default seed in 16 is. */
  readonly hasSteadyLoad?: boolean
  /** Whether detected.slow.test.ts searches for it regardless of its budget. */
  readonly isAlwaysSearched?: boolean
  /** The runs are those of `--autopilot`. */
  readonly hasAutopilot?: boolean
  /** The runs are those of `--partitions`. */
  readonly hasPartitions?: boolean
  /** The runs are those of `--backups on`. Otherwise none has backups, which cost time. */
  readonly hasBackups?: boolean
  /** A scripted race that takes the place of the random partitioned runs. */
  readonly race?: Race | undefined
  /** The runs are those of `--workload`. */
  readonly workload?: string
  /** The runs are those of `--faults`, for a bug that only a rare fault exposes. */
  readonly faultNames?: readonly string[]
  /** The runs are those of `--storage`. */
  readonly storage?: StorageChoice
}

export const withoutAssertions: SourceEdit = {
  file: 'protocol/src/platform/invariant.ts',
  original: 'if (!condition) throw',
  replacement: 'if (false) throw',
}

/**
 * The text of a file with the mutant in it.
 * @throws Error when the text to be changed isn't there exactly once, or the outcome is no program: the code has changed, and the mutant
 * needs to be thought of anew
 */
export function mutate(mutant: Mutant, file: string, text: string): string {
  let changed = text
  for (const edit of mutant.edits) {
    if (edit.file !== file) continue
    const count = changed.split(edit.original).length - 1
    if (count !== 1)
      throw new Error(
        `the mutant ${mutant.name} is to change a place of ${file} that is there ${count} times; it must be there once`,
      )
    changed = changed.replace(edit.original, () => edit.replacement)
  }
  if (changed === text) throw new Error(`the mutant ${mutant.name} changes nothing in ${file}`)
  stripTypeScriptTypes(changed)
  return changed
}

export function filesOf(mutant: Mutant): readonly string[] {
  return [...new Set(mutant.edits.map(({ file }) => file))]
}
