/** Runs the load generator `quorate bench`, which needs no Rust compiler but takes more CPU time from the servers than zkbench. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { quorate } from '../../harness/quorate-server.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { toArguments } from '../runner/options.ts'
import type { Figures } from '../runner/results.ts'
import type { Cluster } from '../servers/cluster.ts'

/**
 * Runs it against the servers that are running now.
 * @param end ends a load early, with the figures so far
 */
export function quorateBench(
  { running }: Cluster,
  mode: string,
  options: Figures = {},
  end?: AbortSignal,
): Promise<Figures> {
  const server = running.map(({ address }) => address).join(',')
  const pids = running.map(({ pid }) => pid).join(',')
  return run(mode, { server, 'server-pid': pids, ...options }, end)
}

/** Waits until the server answers a read. @returns the Unix time of the reply, in ms */
export async function probe(server: ServerProcess, options: Figures = {}): Promise<number> {
  const figures = await run('probe', { server: server.address, timeout: 60, ...options })
  assertOwnsPort(server)
  return Number(figures['servedAtUnixMs'])
}

async function run(mode: string, options: Figures, end?: AbortSignal): Promise<Figures> {
  const program = await quorate.start(['bench', mode, '--json', ...toArguments(options)])
  end?.addEventListener('abort', () => program.signal('SIGINT'))
  const { code } = await program.exited
  if (code !== 0) throw new Error(`quorate bench ${mode} failed:\n${program.logTail()}`)
  return JSON.parse(program.output) as Figures
}

/** CPU time and memory are read by process ID, so they would be wrong if the process were a wrapper around the server. */
function assertOwnsPort({ name, pid, port }: ServerProcess): void {
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0')
  const listening = '0A'
  const sockets = ['tcp', 'tcp6']
    .flatMap((table) => readFileSync(`/proc/net/${table}`, 'utf8').split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[1]?.endsWith(`:${hexPort}`) && fields[3] === listening)
    .map((fields) => `socket:[${fields[9]}]`)
  const isListener = (descriptor: string): boolean => {
    try {
      return sockets.includes(readlinkSync(`/proc/${pid}/fd/${descriptor}`))
    } catch {
      // The descriptor was closed after the directory was read.
      return false
    }
  }
  if (!readdirSync(`/proc/${pid}/fd`).some(isListener))
    throw new Error(`${name}: the process ${pid} does not listen on port ${port}`)
}
