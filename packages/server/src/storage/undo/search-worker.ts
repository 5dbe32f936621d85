/** The entry point of the thread that searches old files. See `search-thread.ts`. */
import { getHeapStatistics } from 'node:v8'
import { parentPort, workerData } from 'node:worker_threads'
import { processMemory } from '../../memory/process-memory.ts'
import { type Search, ValueSearch } from './value-search.ts'

const subtreeCountMax = 4
/** V8 would let 64 MiB of dead buffers accumulate. */
const garbageBytesMax = 8 * 1_048_576
const searchByTop = new Map<string, ValueSearch>()
const isStopped = (): boolean => Atomics.load(workerData as Int32Array, 0) !== 0
let liveBytes = 0

parentPort!.on('message', (search: Search | undefined) => {
  if (search === undefined || isStopped()) return parentPort!.close()
  const own = searchByTop.get(search.top) ?? new ValueSearch(search, isStopped)
  searchByTop.delete(search.top)
  searchByTop.set(search.top, own)
  for (const [top, oldest] of [...searchByTop].slice(0, -subtreeCountMax)) {
    searchByTop.delete(top)
    oldest.close()
  }
  parentPort!.postMessage(own.find(search), [])
  liveBytes = Math.min(liveBytes, getHeapStatistics().external_memory)
  if (getHeapStatistics().external_memory < liveBytes + garbageBytesMax) return
  processMemory.collect()
  liveBytes = Infinity
})
