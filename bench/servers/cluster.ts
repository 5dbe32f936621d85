/** The servers of one system during a measurement. The harness starts and stops their processes. */
import { ServerGroup } from '../../harness/server-group.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import type { Report, Reporter } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import { type ConditionOptions, Conditions } from './conditions.ts'
import type { System } from './systems.ts'

export class Cluster extends ServerGroup<ServerProcess> {
  readonly system: System
  readonly members: readonly ServerProcess[]

  constructor(system: System, members: readonly ServerProcess[], directory: string) {
    super(directory)
    this.system = system
    this.members = members
  }

  /** The only server of a standalone cluster. */
  get first(): ServerProcess {
    return this.members[0]!
  }

  version(): Promise<string> {
    return this.system.version(this.first)
  }

  override async leader(): Promise<ServerProcess | undefined> {
    for (const server of this.running) if (await this.system.isLeader(server)) return server
    return undefined
  }
}

/** Calls `use` with `size` new servers that have not been started, and removes them afterwards. If `use` fails, their logs are printed. */
export async function withCluster<Result>(
  options: ConditionOptions & { readonly scratch: string },
  system: System,
  size: number,
  use: (cluster: Cluster) => Promise<Result>,
): Promise<Result> {
  using directory = scratchDirectory(options)
  using conditions = new Conditions(options)
  await using cluster = new Cluster(
    system,
    await system.create(size, directory.path, conditions),
    directory.path,
  )
  try {
    return await use(cluster)
  } catch (error) {
    process.stderr.write(`${cluster.logTails()}\n`)
    throw error
  }
}

export interface Measure {
  readonly clusterSize: number
  /** The setup is too slow for every repetition, so `run` repeats the measurement itself. */
  readonly runsOnce?: boolean
  run(cluster: Cluster, report: Report): Promise<void>
}

/** Runs every measure on a new cluster of every system. The systems take turns, so that changes in the machine's speed affect all. */
export async function compare(
  options: { readonly scratch: string; readonly repetitions: number },
  systems: readonly System[],
  measures: readonly Measure[],
  reporter: Reporter,
): Promise<void> {
  for (let repetition = 1; repetition <= options.repetitions; repetition++)
    for (const measure of measures.filter(({ runsOnce }) => repetition === 1 || runsOnce !== true))
      for (const system of systems)
        await withCluster(options, system, measure.clusterSize, (cluster) =>
          measure.run(cluster, reporter(system.name, repetition)),
        )
}
