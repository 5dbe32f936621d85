/** The CPU time and memory of processes. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { sum } from './medians.ts'

/** In microseconds, of all threads, including the compiler and the garbage collector. */
export function cpuUsSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start)
  return user + system
}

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

/** @returns a function that gives the mean number of cores that the live threads of these processes have used since this call */
export function watchCpus(pids: readonly number[]): () => number {
  const before = cpuNsByThread(pids)
  const startMs = performance.now()
  return () => sum(cpuNsSince(before, pids)) / 1e6 / (performance.now() - startMs)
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

export function memoryAfterGc(): NodeJS.MemoryUsage {
  assert.ok(globalThis.gc, 'This benchmark needs --expose-gc, which "npm run bench" passes.')
  globalThis.gc()
  return process.memoryUsage()
}

/** The live heap and buffers. It collects several times, because buffers and finalizers are released after a collection. */
export async function liveBytes(): Promise<number> {
  for (let i = 0; i < 2; i++) {
    memoryAfterGc()
    await new Promise((resolve) => setImmediate(resolve))
  }
  const { heapUsed, arrayBuffers } = memoryAfterGc()
  return heapUsed + arrayBuffers
}
