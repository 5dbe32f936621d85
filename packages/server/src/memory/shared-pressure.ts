/** The memory level of one server, in memory that its threads share. The highest level of any thread applies to all. */
import type { MemoryPressure } from '@quorate/replica/memory/memory-pressure'
import type { MemoryBudget } from './memory-budget.ts'

/** At `low` the server warns, and at `full` it also refuses new load. */
export type MemoryLevel = 'ok' | 'low' | 'full'

/** The slots `low` and `full` count the threads at that level. */
const Slot = { low: 0, full: 1, fullCount: 2, refusedCount: 3 } as const

export class SharedPressure implements MemoryPressure {
  budget: MemoryBudget
  /** Pass it to the constructor on another thread. */
  readonly slots: Uint32Array

  constructor(
    budget: MemoryBudget,
    slots: Uint32Array = new Uint32Array(new SharedArrayBuffer(16)),
  ) {
    this.budget = budget
    this.slots = slots
  }

  get watchReserveBytes(): number {
    return this.budget.watchReserveBytes
  }

  get outputBytes(): number {
    return this.budget.outputBytes
  }

  get backlogBytes(): number {
    return this.budget.backlogBytes
  }

  get isFull(): boolean {
    return this.slots[Slot.full] !== 0
  }

  get level(): MemoryLevel {
    if (this.isFull) return 'full'
    return this.slots[Slot.low] === 0 ? 'ok' : 'low'
  }

  get fullCount(): number {
    return this.slots[Slot.fullCount]!
  }

  get refusedCount(): number {
    return this.slots[Slot.refusedCount]!
  }

  refused(): void {
    Atomics.add(this.slots, Slot.refusedCount, 1)
  }

  threadChanged({ from, to }: Readonly<Record<'from' | 'to', MemoryLevel>>): void {
    if (to === 'full' && !this.isFull) Atomics.add(this.slots, Slot.fullCount, 1)
    if (to !== 'ok') Atomics.add(this.slots, Slot[to], 1)
    if (from !== 'ok') Atomics.sub(this.slots, Slot[from], 1)
  }
}
