/** Compiles and runs the load generator in bench/zkbench. */
import { execFile } from 'node:child_process'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import type { ServerProcess } from '../../harness/server-process.ts'
import { toArguments } from '../runner/options.ts'
import { watchThreads } from '../runner/process-usage.ts'
import type { Reporter } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import type { Workload } from '../runner/warm-comparison.ts'
import type { Cluster } from '../servers/cluster.ts'

/** The numeric fields of the JSON line that zkbench prints. */
export type ZkbenchFigures = Readonly<Record<string, number>>

const run = promisify(execFile)
const runTimeoutMs = 1_800_000
const faultCounters = ['errors', 'dropped', 'zxid_regress', 'acked_lost']

let compiled: Promise<string> | undefined

/** Compiles at the first call. @returns the path of the executable, which is removed when this process exits */
function executable(cluster: Cluster): Promise<string> {
  if (compiled !== undefined) return compiled
  const path = join(scratchDirectory({ scratch: dirname(cluster.directory) }).path, 'zkbench')
  const source = join(import.meta.dirname, '../zkbench/main.rs')
  compiled = run('rustc', ['--edition', '2021', '-O', source, '-o', path]).then(() => path)
  return compiled
}

/**
 * Runs zkbench against the servers that are running.
 * @throws Error when the run fails, or sees a wrong reply or a lost write
 */
export async function zkbench(
  cluster: Cluster,
  mode: string,
  options: Figures = {},
  signal?: AbortSignal,
): Promise<ZkbenchFigures> {
  const { running, system } = cluster
  const args = toArguments({
    proto: 'zk',
    hosts: running.map(({ address }) => address).join(','),
    pids: running.map(({ pid }) => pid).join(','),
    ...system.zkbenchOptions?.(running),
    ...options,
  })
  const limits = { timeout: runTimeoutMs, signal }
  const { stdout } = await run(await executable(cluster), [mode, ...args], limits)
  const fields = Object.entries(JSON.parse(stdout) as Readonly<Record<string, unknown>>)
  const figures = Object.fromEntries(
    fields.filter((field): field is [string, number] => typeof field[1] === 'number'),
  )
  if (faultCounters.some((name) => (figures[name] ?? 0) > 0) || figures['first_write_ms'] === -1)
    throw new Error(`zkbench ${mode} found a fault: ${stdout}`)
  return figures
}

/**
 * Starts the servers, and waits until all running servers answer.
 * @param probe options of `zkbench probe`, such as the `path` that must be readable
 * @returns the milliseconds that this took
 */
export async function timedStart(
  cluster: Cluster,
  servers: readonly ServerProcess[] = cluster.members,
  probe: Figures = {},
): Promise<number> {
  await executable(cluster)
  const options = { since: String(BigInt(Date.now()) * 1_000_000n), timeout: 120, ...probe }
  const exited = new AbortController()
  for (const server of servers) {
    await server.start()
    void server.program.exited.then(({ code, signal }) =>
      exited.abort(new Error(`${server.name} has exited (${signal ?? code})`)),
    )
  }
  const figures = await zkbench(cluster, 'probe', options, exited.signal).catch((error) => {
    throw exited.signal.aborted ? exited.signal.reason : error
  })
  return figures['last_ms']!
}

/** Starts one cluster after the other, and reports their versions. */
export async function startAll(clusters: readonly Cluster[], reporter: Reporter): Promise<void> {
  for (const cluster of clusters) {
    await timedStart(cluster)
    reporter(cluster.system.name)('version', { version: await cluster.version() })
  }
}

/**
 * Runs `zkbench load` with these options. The first run creates the keys, unless `nosetup` is set.
 * @param figuresOf chooses what the results file keeps, besides the CPU time of the busiest thread of all servers
 */
export function workloadOf(
  cluster: Cluster,
  { name, ...load }: Figures & { readonly name: string },
  figuresOf: (figures: ZkbenchFigures) => Figures = rateOf,
): Workload {
  let nosetup = 0
  return {
    name,
    async run(secs) {
      const busiestShare = watchThreads(cluster.running.map(({ pid }) => pid))
      // The unmeasured start fills the pipelines.
      const figures = await zkbench(cluster, 'load', { nosetup, ...load, secs, warm: secs / 3 })
      nosetup = 1
      const threadUsPerOperation = busiestShare() * cpuUsPerOperation(figures)
      return { rate: figures['ops_s']!, figures: { ...figuresOf(figures), threadUsPerOperation } }
    },
  }
}

/** The figures that results files keep of a run of `zkbench load`. */
export function rateOf(figures: ZkbenchFigures): Figures {
  return {
    perSecond: figures['ops_s']!,
    cpuUsPerOperation: cpuUsPerOperation(figures),
    serverCpus: figures['srv_util']!,
    otherCpus: figures['sys_other_util']!,
  }
}

export function cpuUsPerOperation(figures: ZkbenchFigures): number {
  return (1e6 * figures['srv_cpu_s']!) / figures['ops']!
}

const childrenPerParent = 1_000

/** The path of the leaf with this index in the tree of `zkbench fill`. */
export function leafPath(index: number): string {
  return `${parentPath(index)}/n${index % childrenPerParent}`
}

function parentPath(leafIndex: number): string {
  return `/zkb/f/d${Math.floor(leafIndex / childrenPerParent)}`
}
