/**
 * Limits how many threads of Node's pool background file calls may occupy, so that a stalled volume leaves some for the transaction log.
 *
 * The pool belongs to the process. The main thread has one share of it, and all threads of partition groups together have another.
 */
import { getEnvironmentData, setEnvironmentData, threadId, type Worker } from 'node:worker_threads'

const poolSize = Math.min(Math.max(Number(process.env['UV_THREADPOOL_SIZE'] ?? 4) || 1, 3), 1_024)
const slotsKey = 'quorate.poolSlots'
/** Element 0 counts the releases. Each other element is a slot, which holds 0 or the ID of the thread that uses it. */
const inheritedSlots = getEnvironmentData(slotsKey) as Int32Array | undefined
let workerSlots: Int32Array | undefined
let freeCount = inheritedSlots === undefined ? Math.min(3, Math.floor(poolSize / 2)) : 2
const waiters: (() => void)[] = []

/** Runs file calls when a thread of the share is free. They must not overlap each other. */
export async function inPoolShare<T>(run: () => Promise<T>): Promise<T> {
  if (freeCount > 0) freeCount--
  else await new Promise<void>((resolve) => waiters.push(resolve))
  try {
    return await (inheritedSlots === undefined ? run() : inSlot(inheritedSlots, run))
  } finally {
    if (waiters.length === 0) freeCount++
    else waiters.shift()!()
  }
}

/** The worker that `start` creates uses the share of the groups. Its slots are released even if it is terminated. */
export function startSharingPool(start: () => Worker): Worker {
  const slotCount = Math.floor((3 * poolSize) / 8)
  const slots = (workerSlots ??= new Int32Array(new SharedArrayBuffer(4 * (1 + slotCount))))
  setEnvironmentData(slotsKey, slots)
  try {
    const worker = start()
    const owner = worker.threadId
    return worker.once('exit', () => {
      for (let slot = 1; slot < slots.length; slot++)
        if (Atomics.load(slots, slot) === owner) release(slots, slot)
    })
  } finally {
    setEnvironmentData(slotsKey, undefined)
  }
}

async function inSlot<T>(slots: Int32Array, run: () => Promise<T>): Promise<T> {
  for (;;) {
    const releaseCount = Atomics.load(slots, 0)
    for (let slot = 1; slot < slots.length; slot++) {
      if (Atomics.compareExchange(slots, slot, 0, threadId) !== 0) continue
      try {
        return await run()
      } finally {
        release(slots, slot)
      }
    }
    await Atomics.waitAsync(slots, 0, releaseCount).value
  }
}

function release(slots: Int32Array, slot: number): void {
  Atomics.store(slots, slot, 0)
  Atomics.add(slots, 0, 1)
  Atomics.notify(slots, 0)
}
