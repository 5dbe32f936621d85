/** The CPU time of processes. */
import { readdirSync, readFileSync } from 'node:fs'
import { sum } from './medians.ts'

/** In milliseconds, since the process started. Linux counts in ticks of 10 ms. */
export function cpuMsOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')
  return 10 * (Number(fields[11]) + Number(fields[12]))
}

/** @returns a function that gives the busiest thread's share of the CPU time that these processes have used since this call */
export function watchThreads(pids: readonly number[]): () => number {
  const before = cpuNsByThread(pids)
  return () => {
    const usedNs = cpuNsSince(before, pids)
    return Math.max(...usedNs) / sum(usedNs)
  }
}

function cpuNsSince(before: ReadonlyMap<string, number>, pids: readonly number[]): number[] {
  return [...cpuNsByThread(pids)].map(([id, ns]) => ns - (before.get(id) ?? 0))
}

function cpuNsByThread(pids: readonly number[]): ReadonlyMap<string, number> {
  const times = new Map<string, number>()
  for (const pid of pids)
    for (const id of readdirSync(`/proc/${pid}/task`))
      try {
        times.set(
          id,
          Number(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8').split(' ')[0]),
        )
      } catch {
        // The thread has just exited.
      }
  return times
}
