/** The entry point of the thread that searches old files. See `search-thread.ts`. */
import { parentPort, workerData } from 'node:worker_threads'
import { type Search, ValueSearch } from './value-search.ts'

const subtreeCountMax = 4
const searchByTop = new Map<string, ValueSearch>()
const isStopped = (): boolean => Atomics.load(workerData as Int32Array, 0) !== 0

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
})
