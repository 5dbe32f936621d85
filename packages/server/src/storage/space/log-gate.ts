/**
 * Slows the transaction log down when it would otherwise outrun the work that frees disk space. To the replica, this is a slow disk.
 *
 * 1. Writes start in the order of their calls.
 * 2. A write waits only beyond the credit and the overdraft, while space is being freed, and no longer than it would take at the minimum rate.
 */
import type { DiskFile } from '@quorate/log/disk/disk'
import { handOver } from '@quorate/log/disk/steps'

export interface LogGateOwner {
  /** The log has grown by the step of the last grant, or has used up its credit. */
  grown(): void
  isFreeingSpace(): boolean
}

const bytesPerMsMin = 2_048
const pollIntervalMs = 5

export class LogGate {
  readonly #owner: LogGateOwner
  readonly #waiting: { readonly bytes: number; readonly start: () => void }[] = []
  #creditBytes = Infinity
  #overdraftBytes = 0
  #stepBytes = Infinity

  constructor(owner: LogGateOwner) {
    this.#owner = owner
  }

  /** Whether the log has used up its credit. */
  get isOverdrawn(): boolean {
    return this.#creditBytes < 0 || this.#waiting.length > 0
  }

  /** What may be written without a delay. */
  get roomBytes(): number {
    return this.#creditBytes + this.#overdraftBytes
  }

  grant(grant: Readonly<Record<'creditBytes' | 'overdraftBytes' | 'stepBytes', number>>): void {
    this.#overdraftBytes = grant.overdraftBytes
    this.#creditBytes = grant.creditBytes
    this.#stepBytes = grant.stepBytes
  }

  guard(file: DiskFile): DiskFile {
    return {
      size: () => file.size(),
      read: (target, start, end, position) => file.read(target, start, end, position),
      sync: (done) => file.sync(done),
      truncate: (size) => file.truncate(size),
      close: () => file.close(),
      write: (source, start, end, position, done) => {
        const bytes = end - start
        const isAdmitted = this.#waiting.length === 0 && bytes <= this.roomBytes
        this.#stepBytes -= bytes
        if (this.#stepBytes < 0 || !isAdmitted) {
          this.#stepBytes = Infinity
          this.#owner.grown()
        }
        if (!isAdmitted)
          return this.#delay(bytes, () =>
            handOver((handed) => file.write(source, start, end, position, handed), done),
          )
        this.#creditBytes -= bytes
        file.write(source, start, end, position, done)
      },
    }
  }

  #delay(bytes: number, start: () => void): void {
    if (this.#waiting.push({ bytes, start }) === 1) this.#poll(performance.now())
  }

  #poll(sinceMs: number): void {
    setTimeout(() => {
      const { bytes, start } = this.#waiting[0]!
      const allowedBytes = Math.max(this.roomBytes, (performance.now() - sinceMs) * bytesPerMsMin)
      if (bytes > allowedBytes && this.#owner.isFreeingSpace()) return this.#poll(sinceMs)
      this.#creditBytes -= bytes
      this.#waiting.shift()
      if (this.#waiting.length > 0) this.#poll(performance.now())
      start()
    }, pollIntervalMs)
  }
}
