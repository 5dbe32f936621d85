/** The CPU time and memory of processes. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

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
