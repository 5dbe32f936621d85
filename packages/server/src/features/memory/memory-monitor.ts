/**
 * Compares the process's memory with the budget, and this thread's heap with its limit (ADR 0058).
 *
 * 1. Garbage is not load: the level rises only after memory has been reclaimed, unless there is no time left for that.
 * 2. The level falls at a lower share than it rises at, so it does not flap.
 * 3. Far from its limits, the monitor takes one sample per second and reclaims nothing.
 * 4. Unless the budget is configured, it follows the process's memory limit, which is read in the background.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { alignedDelayMs } from '../../event-loop/timers.ts'
import type { LogSink } from '../../logging/server-log.ts'
import { inMebibytes, memoryBudgetOf, structureBytesOf } from '../../memory/memory-budget.ts'
import { refreshMemoryLimit } from '../../memory/memory-limit.ts'
import { type MemoryGauge, processMemory } from '../../memory/process-memory.ts'
import type { MemoryLevel, SharedPressure } from '../../memory/shared-pressure.ts'

// Shares of the heap limit. Resident memory is scaled so that `MemoryBudget.loadBytes` is `fullShare`.
/** From here the monitor reclaims memory, and warns if that does not help. */
const lowShare = 0.8
/** From here, after a reclaim, the server refuses new load. */
const fullShare = 0.9
/** From here the server refuses new load without waiting for a reclaim. */
const urgentShare = 0.95
/** The level `low` ends below this share, so that it does not flap. */
const lowEndShare = 0.75
/** The level `full` ends soon, because the remedies load the admin application, which takes a part of what they free. */
const fullEndShare = 0.88
/** The next sample is taken before this rate of growth could fill the memory. */
const growthBytesPerMs = 500_000
/** Limits the cost of sampling near the budget. */
const sampleMsMin = 20
/** An idle server wakes only this often. */
const sampleMsMax = 1_000
/** Unless the memory has grown by `reclaimGrowthShare`, a reclaim waits this many times as long as the last one took. */
const reclaimPauseFactors = { low: 200, full: 10 }
const reclaimGrowthShare = 0.025
/** A full collection of such a heap takes tens of milliseconds. */
const smallHeapBytes = 96 * 1_048_576
const limitIntervalMs = 1_000
/** Reading the limit wakes the process about twenty times, so a server that has enough memory and does not grow reads it less often. */
const steadyLimitIntervalMs = 10_000
const steadyGrowthBytesMax = 1_048_576
/** The child process of scheduled backups. Every member counts it, because one that is full may have to take them over. */
const backupBytes = 32 * 1_048_576
/** The same with AWS's SDK and one part of an upload. */
const bucketBackupBytes = 64 * 1_048_576

export interface MonitorParts {
  readonly config: Parameters<typeof memoryBudgetOf>[0] & Pick<ServerConfig, 'backup'>
  /** The monitor sets its level and its budget. */
  readonly pressure: SharedPressure
  /** A data group frees its garbage near the budget, but its level is that of its heap. Default false. */
  readonly isGroup?: boolean
  readonly log: LogSink
  /** Default: the real process. */
  readonly gauge?: MemoryGauge | undefined
}

export class MemoryMonitor {
  readonly pressure: SharedPressure
  /** What counted against the budget at the last sample. */
  usedBytes = 0
  /** Resolves when the monitor has no file call in flight. */
  limitRead: Promise<void> = Promise.resolve()
  readonly #config: MonitorParts['config']
  readonly #log: LogSink
  readonly #gauge: MemoryGauge
  readonly #isGroup: boolean
  #level: MemoryLevel = 'ok'
  #timer: NodeJS.Timeout | undefined
  #isStopped = false
  #isReclaiming = false
  /** The sum of the sampling intervals, which is all the clock that the monitor needs. */
  #elapsedMs = 0
  #lastLimitRead = { atMs: 0, usedBytes: 0 }
  /** The least use since the last blocking collection. */
  #collectedBytes = 0
  #reclaimed = { share: 0, atMs: 0, durationMs: 0 }

  constructor({ config, pressure, isGroup = false, log, gauge = processMemory }: MonitorParts) {
    this.#config = config
    this.#isGroup = isGroup
    this.pressure = pressure
    this.#log = log
    this.#gauge = gauge
  }

  get budgetBytes(): number {
    return this.pressure.budget.totalBytes
  }

  get structureBytes(): number {
    return structureBytesOf(this.pressure.budget, this.usedBytes)
  }

  start(): void {
    if (this.#config.memoryBytesMax === undefined) this.#followLimit()
    const { share, freeBytes } = this.#sample(false)
    if (this.#isReclaimDue(share)) void this.#reclaim()
    const idleMs = Math.min(Math.max(freeBytes / growthBytesPerMs, sampleMsMin), sampleMsMax)
    const delayMs = this.#isReclaiming ? sampleMsMin : Math.round(idleMs)
    this.#elapsedMs += delayMs
    this.#timer = setTimeout(() => this.start(), alignedDelayMs(delayMs)).unref()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#setLevel('ok')
  }

  /** Adopts the limit that the process read last. */
  updateBudget(): void {
    const budget = memoryBudgetOf(this.#config)
    if (budget.totalBytes === this.budgetBytes || this.#isStopped) return
    const message = `The memory limit has changed, so the memory budget is ${inMebibytes(budget.totalBytes)} instead of ${inMebibytes(this.budgetBytes)}.`
    if (!this.#isGroup) this.#log.write({ level: 'info', code: 'MEMORY_BUDGET_CHANGED', message })
    this.pressure.budget = budget
  }

  #followLimit(): void {
    const { atMs, usedBytes } = this.#lastLimitRead
    const isSteady =
      this.pressure.level === 'ok' && this.usedBytes - usedBytes <= steadyGrowthBytesMax
    const intervalMs = isSteady ? steadyLimitIntervalMs : limitIntervalMs
    if (this.#isGroup || this.#elapsedMs - atMs < intervalMs) return
    this.#lastLimitRead = { atMs: this.#elapsedMs, usedBytes: this.usedBytes }
    this.limitRead = refreshMemoryLimit().then(() => this.updateBudget())
  }

  #isReclaimDue(share: number): boolean {
    const { level } = this.pressure
    if (this.#isReclaiming || (share < lowShare && level === 'ok')) return false
    const last = this.#reclaimed
    if (share >= last.share + reclaimGrowthShare) return true
    const factor = reclaimPauseFactors[level === 'ok' || share >= fullShare ? 'full' : level]
    return this.#elapsedMs - last.atMs >= factor * last.durationMs
  }

  async #reclaim(): Promise<void> {
    const startMs = this.#elapsedMs
    this.#isReclaiming = true
    await this.#gauge.reclaim()
    this.#isReclaiming = false
    if (this.#isStopped) return
    const { share } = this.#sample(true)
    this.#reclaimed = { share, atMs: this.#elapsedMs, durationMs: this.#elapsedMs - startMs }
  }

  #sample(isReclaimed: boolean): { readonly share: number; readonly freeBytes: number } {
    const { totalBytes: budgetBytes, loadBytes } = this.pressure.budget
    const { residentBytes, doubtfulBytes, heapBytes, heapBytesMax } = this.#gauge.read()
    const { backup } = this.#config
    const childBytes = !backup ? 0 : isBucketUrl(backup.directory) ? bucketBackupBytes : backupBytes
    // Free memory that the allocator keeps must not make the server refuse load for ever.
    const usedBytes = (this.usedBytes =
      residentBytes + childBytes - Math.max(0, doubtfulBytes - budgetBytes / 2))
    if (heapBytes <= smallHeapBytes && !this.#isGroup) this.#collectIfUrgent()
    const heapShare = heapBytes / heapBytesMax
    const share = Math.max((fullShare * usedBytes) / loadBytes, heapShare)
    const isHeap = this.#isGroup || share === heapShare
    const level = nextLevel(this.#level, isHeap ? heapShare : share, isReclaimed)
    if (level !== this.#level) {
      const usage = isHeap
        ? `The JavaScript heap holds ${inMebibytes(heapBytes)} of a usable ${inMebibytes(heapBytesMax)}`
        : `The server uses ${inMebibytes(usedBytes)} of its memory budget of ${inMebibytes(budgetBytes)}`
      this.#report(level, usage, isHeap)
      this.#setLevel(level)
    }
    const freeBytes = Math.min(loadBytes - usedBytes, fullShare * heapBytesMax - heapBytes)
    return { share, freeBytes }
  }

  /** On a busy machine, garbage can fill the headroom before an incremental collection ends. */
  #collectIfUrgent(): void {
    const { totalBytes, loadBytes } = this.pressure.budget
    const stepBytes = (totalBytes - loadBytes) / 8
    this.#collectedBytes = Math.min(this.#collectedBytes, this.usedBytes)
    if (this.usedBytes < Math.max(loadBytes + 3 * stepBytes, this.#collectedBytes + stepBytes))
      return
    this.#collectedBytes = this.usedBytes
    this.#gauge.collect()
  }

  #setLevel(level: MemoryLevel): void {
    this.pressure.threadChanged({ from: this.#level, to: level })
    this.#level = level
  }

  #report(level: MemoryLevel, usage: string, isHeap: boolean): void {
    const remedy = `Delete nodes, move clients to other servers, or raise ${isHeap ? '--max-old-space-size in NODE_OPTIONS' : 'the memory limit or quorate.memoryBytesMax'}.`
    if (level === 'full') {
      const message = `${usage}, so new sessions, watches, streams and data are refused. ${remedy}`
      this.#log.write({ level: 'error', code: 'MEMORY_FULL', message })
    } else if (this.#level === 'ok') {
      const limit = isHeap ? `${100 * fullShare}%` : inMebibytes(this.pressure.budget.loadBytes)
      const message = `${usage}. At ${limit}, new load is refused. ${remedy}`
      this.#log.write({ level: 'warn', code: 'MEMORY_LOW', message })
    } else {
      const message = `${usage}, which leaves enough for new load.`
      this.#log.write({ level: 'info', code: 'MEMORY_RECOVERED', message })
    }
  }
}

function nextLevel(level: MemoryLevel, share: number, isReclaimed: boolean): MemoryLevel {
  if (share >= (isReclaimed ? fullShare : urgentShare)) return 'full'
  if (level === 'full' && share >= fullEndShare) return 'full'
  if (level === 'ok') return isReclaimed && share >= lowShare ? 'low' : 'ok'
  return share >= lowEndShare ? 'low' : 'ok'
}
