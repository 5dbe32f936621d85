/** The thread that reads a slice of RocksDB databases. The binding's scans block, and only RocksDB can verify its checksums. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { loadBinding } from '../rocksdb/binding.ts'
import { openDatabase, storeError } from '../rocksdb/database.ts'
import type { ScanAnswer, ScanPlace, ScanResult } from './store-scan.ts'

const sliceMs = 200
const attemptCountMax = 3
const options = { writeBufferBytes: 1_048_576, isReadOnly: true, openFilesMax: 32, isCached: false }

function scanSlice({ path, start }: ScanPlace): ScanResult {
  for (let attempt = 0; attempt < attemptCountMax; attempt++) {
    const version = versionOf(path)
    try {
      const database = openDatabase(path, options)
      try {
        let endMs: number | undefined
        for (const key of database.getKeys({ start, readaheadSize: 262_144, asyncIO: false })) {
          start = key
          endMs ??= performance.now() + sliceMs
          if (performance.now() > endMs) return { start }
        }
        return {}
      } finally {
        database.close()
      }
    } catch (thrown) {
      const { message, code } = storeError(thrown) as NodeJS.ErrnoException
      // A compaction removes files under a reader, so only a repeated failure on unchanged files counts.
      if (attempt > 0 && versionOf(path) === version) return { failure: { message, code } }
    }
  }
  return { start }
}

/** RocksDB appends to its manifest before it removes a file. */
function versionOf(path: string): string {
  const names = existsSync(path) ? readdirSync(path) : []
  return names
    .filter((name) => /^(CURRENT|MANIFEST)/.test(name))
    .map((name) => statSync(`${path}/${name}`, { throwIfNoEntry: false }))
    .map((stats) => `${stats?.ino} ${stats?.size}`)
    .join()
}

const startMs = performance.now()
loadBinding()
const results = (workerData as readonly ScanPlace[]).map(scanSlice)
// Node has this function from 22.19 on.
const usage = (process as Partial<NodeJS.Process>).threadCpuUsage?.()
const cpuMs = usage ? (usage.user + usage.system) / 1_000 : performance.now() - startMs
parentPort!.postMessage({ results, cpuMs } satisfies ScanAnswer, [])
