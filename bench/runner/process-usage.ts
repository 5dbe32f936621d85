/** The CPU time and memory of this process. */
import assert from 'node:assert/strict'

/** In microseconds, of all threads, including the compiler and the garbage collector. */
export function cpuUsSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start)
  return user + system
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
