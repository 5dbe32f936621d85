/**
 * Returns the pages of an unused array to Linux. Dropping the array is not enough: an idle V8 does not collect it, and glibc keeps most
 * freed blocks below 32 MiB. Elsewhere, or without the optional package `koffi`, the process only reuses the memory.
 */
import { type Libc, loadLibc } from './libc.ts'

type Discard = (array: ArrayBufferView) => void

const madvDontNeed = 4
/** A smaller array may be inside V8's heap, and has few whole pages. */
const bytesMin = 16_384

let discard: Discard | undefined

export function discardPages(array: ArrayBufferView): void {
  if (process.platform !== 'linux' || array.byteLength < bytesMin) return
  try {
    discard ??= bind(loadLibc())
  } catch {
    discard = () => {}
  }
  discard(array)
}

function bind(libc: Libc): Discard {
  const madvise = libc.func('int madvise(uintptr_t, size_t, int)') as (
    start: bigint,
    length: bigint,
    advice: number,
  ) => number
  const pageBytes = BigInt((libc.func('int getpagesize()') as () => number)())
  return (array) => {
    // The partial pages at both ends also hold other allocations.
    const address = libc.address(array)
    const start = (address + pageBytes - 1n) & -pageBytes
    const end = (address + BigInt(array.byteLength)) & -pageBytes
    if (end > start) madvise(start, end - start, madvDontNeed)
  }
}
