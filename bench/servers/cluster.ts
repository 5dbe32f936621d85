/** The servers of one system during a measurement. The harness starts and stops their processes. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { ServerGroup } from '../../harness/server-group.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { sum } from '../runner/medians.ts'
import { cpuMsOf } from '../runner/process-usage.ts'
import type { Report, Reporter } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import type { Contender, Workload } from '../runner/warm-comparison.ts'
import { type ConditionOptions, Conditions } from './conditions.ts'
import type { System } from './systems.ts'

/** Servers are idle once they use no more than a fifth of a core. Heartbeats take less. */
const idle = { intervalMs: 200, cpuMsMax: 40, waitMsMax: 5_000 }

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

  contender(workloads: readonly Workload[], name: string = this.system.name): Contender {
    return { name, isJvm: this.system.isJvm === true, workloads, settle: () => this.#settle() }
  }

  /** Waits for compilers, garbage collectors and snapshots. Suspending the servers instead would cause elections. */
  async #settle(): Promise<void> {
    await this.system.compact?.(this.first)
    const cpuMs = (): number => sum(this.running.map(({ pid }) => cpuMsOf(pid)))
    for (let waitedMs = 0; waitedMs < idle.waitMsMax; waitedMs += idle.intervalMs) {
      const beforeMs = cpuMs()
      await elapsed(idle.intervalMs)
      if (cpuMs() - beforeMs <= idle.cpuMsMax) return
    }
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

/** As `withCluster`, with one cluster of each system. */
export function withClusters(
  options: ConditionOptions & { readonly scratch: string },
  [system, ...others]: readonly System[],
  size: number,
  use: (clusters: readonly Cluster[]) => Promise<void>,
): Promise<void> {
  if (system === undefined) return use([])
  return withCluster(options, system, size, (first) =>
    withClusters(options, others, size, (rest) => use([first, ...rest])),
  )
}

export interface Measure {
  readonly clusterSize: number
  /** The setup is too slow for every repetition, so `run` repeats the measurement itself. */
  readonly runsOnce?: boolean
  run(cluster: Cluster, report: Report): Promise<void>
}

/** Runs every measure on a new cluster of every system, in turns. Rates are compared with `compareWarm` instead. */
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
