/** Measures the memory of this process and the heap of this thread, and returns unused memory to the operating system. */
import { readFileSync } from 'node:fs'
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { loadLibc } from '../platform/libc.ts'

export interface MemoryUsage {
  /** The resident memory of the process, without mapped files, which the kernel can drop. */
  readonly residentBytes: number
  /** How much of that may be free memory that could not be returned. */
  readonly doubtfulBytes: number
  readonly heapBytes: number
  /** The size at which the heap becomes unusable. */
  readonly heapBytesMax: number
}

export interface MemoryGauge {
  read(): MemoryUsage
  /** Frees garbage, without a long pause. Never rejects. */
  reclaim(): Promise<void>
  /** Collects garbage at once, and stops the thread meanwhile. */
  collect(): void
}

interface Trim {
  async(padBytes: number, done: () => void): void
}

/** V8 gives up before its limit, once collections free too little. */
const usableHeapShare = 0.85
/** V8 starts an incremental collection when external memory has grown by 64 MiB. */
const triggerBytes = 65 * 1_048_576
const collectionMsMax = 10_000
/** Dead buffers are freed in the background after a collection. */
const sweepMs = 50
const hasSaverMode = Number.parseFloat(process.versions.v8) >= 13.6

/** The size at which this thread's heap becomes unusable. */
export const heapBytesMax: number =
  usableHeapShare * Math.min(getHeapStatistics().heap_size_limit, oldSpaceBytesMax())

class ProcessMemory implements MemoryGauge {
  #residentBytes = 0
  /** Undefined until it is first needed, and null if it is unavailable. */
  #trim: Trim | null | undefined
  #collect: (() => void) | undefined
  #reclaiming: Promise<void> | undefined

  read(): MemoryUsage {
    const heap = getHeapStatistics()
    const residentBytes = this.#readResident()
    const isExact = this.#trim === undefined || (this.#trim !== null && hasSaverMode)
    const unexplainedBytes = residentBytes - heap.total_physical_size - heap.external_memory
    return {
      residentBytes,
      doubtfulBytes: isExact ? 0 : unexplainedBytes,
      heapBytes: heap.used_heap_size,
      heapBytesMax,
    }
  }

  /** All servers of a thread share one run. */
  reclaim(): Promise<void> {
    return (this.#reclaiming ??= this.#reclaim().finally(() => (this.#reclaiming = undefined)))
  }

  collect(): void {
    this.#collect ??= globalThis.gc ?? exposeCollector()
    this.#collect()
  }

  async #reclaim(): Promise<void> {
    await collectIncrementally()
    await sleep(sweepMs, undefined, { ref: false })
    // A thread must not be terminated during a foreign call. The main thread trims for the whole process.
    if (!isMainThread) return
    const trim = (this.#trim ??= loadTrim())
    if (trim !== null) await new Promise<void>((done) => trim.async(0, done)).catch(() => {})
  }

  #readResident(): number {
    try {
      const status = process.platform === 'linux' ? readFileSync('/proc/self/status', 'latin1') : ''
      const kibibytes = Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1])
      this.#residentBytes = 1_024 * kibibytes || process.memoryUsage.rss()
    } catch {
      // The process has run out of file descriptors. The last figure stands.
    }
    return this.#residentBytes
  }
}

export const processMemory: MemoryGauge = new ProcessMemory()

/** The heap limit that V8 reports includes the young generation, which can be a large part of a small limit. */
function oldSpaceBytesMax(): number {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  const last = [...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)
  return Number(last?.[1]) * 1_048_576 || Infinity
}

/** `gc()` would stop the thread for the whole collection, which with a large heap is long enough to cause an election. */
async function collectIncrementally(): Promise<void> {
  const ended = Promise.withResolvers<void>()
  const observer = new PerformanceObserver((list) => {
    const entries = list.getEntries() as { detail?: { kind: number } }[]
    if (entries.some((it) => it.detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR))
      ended.resolve()
  })
  observer.observe({ entryTypes: ['gc'] })
  const timer = setTimeout(ended.resolve, collectionMsMax).unref()
  // A collection that starts in this mode also releases the heap's empty pages.
  if (hasSaverMode) setFlagsFromString('--memory-saver-mode')
  try {
    // The buffer is never touched, so it takes no physical memory.
    Buffer.allocUnsafeSlow(triggerBytes)
  } catch {
    // V8 has collected garbage before it reports a failed allocation.
    ended.resolve()
  }
  if (hasSaverMode) setFlagsFromString('--no-memory-saver-mode')
  await ended.promise
  clearTimeout(timer)
  observer.disconnect()
}

function exposeCollector(): () => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as () => void
}

/** glibc keeps freed memory until `malloc_trim` is called. */
function loadTrim(): Trim | null {
  return ifReadable(() => loadLibc().func('int malloc_trim(size_t)') as Trim) ?? null
}
