/** Aggregates the results of many runs. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { describeCoverage } from './probes/probe-coverage.ts'
import type { SimulationResult } from './simulation.ts'

const msPerHour = 3_600_000

/** The kinds of synchronisation, as leaders report them. */
const syncKinds = ['diff (empty)', 'diff', 'diff-from-disk', 'trunc', 'trunc and proposals', 'snap']

export class RunSummary {
  readonly failedSeeds: number[] = []
  #runCount = 0
  #virtualMs = 0
  #stepCount = 0
  #replyCount = 0
  #recoveryCount = 0
  #leaderCount = 0
  readonly #faultHits = new Map<string, number>()
  readonly #reports = new Map<string, number>()
  readonly #outcomes = new Map<string, number>()

  add(result: SimulationResult): void {
    this.#runCount++
    this.#virtualMs += result.virtualMs
    this.#stepCount += result.steps
    this.#replyCount += result.replyCount
    this.#recoveryCount += result.recoveryCount
    this.#leaderCount += result.leaderCount
    addCounts(this.#faultHits, result.faultHits)
    addCounts(this.#reports, result.reports)
    addCounts(this.#outcomes, result.outcomes)
    if (result.violation !== undefined) this.failedSeeds.push(result.seed)
  }

  get runCount(): number {
    return this.#runCount
  }

  get virtualMs(): number {
    return this.#virtualMs
  }

  /** One line of progress, for use while seeds are still running. */
  progress(): string {
    return `${this.#runCount} seeds, ${hours(this.#virtualMs)} simulated hours, ${this.#replyCount} operations, ${this.failedSeeds.length} failed`
  }

  /** @param engine omits the code probes of the other engines */
  lines(engine?: ConsensusName): readonly string[] {
    const syncs = syncKinds.map((kind) => `${kind} ${this.#count(`LEARNER_SYNC ${kind}`)}`)
    const failed = this.failedSeeds.map((seed) => ` ${seed}`).join('')
    const missed = [...this.#faultHits].filter(([, count]) => count === 0).map(([kind]) => kind)
    return [
      `simulated: ${hours(this.#virtualMs)} hours, ${this.#stepCount} events, ${this.#replyCount} operations, ${this.#recoveryCount} recoveries`,
      `elections won: ${this.#leaderCount}; synchronisations: ${syncs.join(', ')}`,
      `leaders avoided: ${this.#count('LEADER_AVOIDED')}; history fetches: ${this.#count('HISTORY_FETCHING')}`,
      `handovers because of a slow disk: ${this.#count('LEADER_DISK_SLOW')}; terms served with a full disk: ${this.#count('SERVING_WITHOUT_DISK')}`,
      `outcomes of writes whose replies were lost: ${describe(this.#outcomes)}`,
      ...this.#countsOf('HOLD', 'held connections'),
      ...this.#countsOf('STREAM', 'change streams'),
      ...this.#countsOf('KEEPER', 'Keeper writes'),
      ...this.#countsOf('GRANTS', 'grants'),
      ...this.#countsOf('CHOICE', 'choices of a leader'),
      ...this.#countsOf('OPERATOR', 'operator'),
      ...this.#countsOf('AUTOPILOT', 'autopilot'),
      ...this.#countsOf('PARTITIONS', 'partitions'),
      ...this.#countsOf('STORE', 'stores'),
      ...this.#countsOf('BACKUPS', 'backups'),
      ...this.#countsOf('LAYOUT', 'directory layouts'),
      ...this.#countsOf('DRILL', 'recovery drills'),
      `faults: ${describe(this.#faultHits)}`,
      ...(missed.length > 0 ? [`faults without effect: ${missed.join(', ')}`] : []),
      ...(this.#runCount > 1 ? [describeCoverage(this.#reports, engine)] : []),
      `${this.#runCount} seeds, ${this.failedSeeds.length} failed${failed}`,
    ]
  }

  /** One line with the count of each kind of report with this code, or no line if there were none. */
  #countsOf(code: string, title: string): readonly string[] {
    const counts = [...this.#reports]
      .filter(([report]) => report.startsWith(`${code} `))
      .map(([report, count]) => `${report.slice(code.length + 1)} ${count}`)
    return counts.length === 0 ? [] : [`${title}: ${counts.toSorted().join(', ')}`]
  }

  #count(report: string): number {
    return this.#reports.get(report) ?? 0
  }
}

function addCounts(sums: Map<string, number>, counts: ReadonlyMap<string, number>): void {
  for (const [name, count] of counts) sums.set(name, (sums.get(name) ?? 0) + count)
}

function describe(counts: ReadonlyMap<string, number>): string {
  return [...counts].map(([name, count]) => `${name} ${count}`).join(', ')
}

function hours(ms: number): string {
  return (ms / msPerHour).toFixed(3)
}
