/**
 * Returns the pages of an unused array to Linux. Dropping the array is not enough: an idle V8 does not collect it, and glibc keeps most
 * freed blocks below 32 MiB. Elsewhere, or without the optional package `koffi`, the process only reuses the memory.
 */
import { createRequire } from 'node:module'

type Discard = (array: ArrayBufferView) => void

interface Koffi {
  config(settings: Readonly<Record<string, number>>): unknown
  load(name: string): { func(prototype: string): (...args: unknown[]) => number }
  address(array: ArrayBufferView): bigint
}

const madvDontNeed = 4
/** A smaller array may be inside V8's heap, and has few whole pages. */
const bytesMin = 16_384

let discard: Discard | undefined

export function discardPages(array: ArrayBufferView): void {
  if (process.platform !== 'linux' || array.byteLength < bytesMin) return
  try {
    discard ??= bind(createRequire(import.meta.url)('koffi') as Koffi)
  } catch {
    discard = () => {}
  }
  discard(array)
}

function bind(koffi: Koffi): Discard {
  try {
    // @quorate/gssapi needs this setting, and cannot apply it once a library is loaded.
    koffi.config({ async_stack_size: 1024 * 1024 })
  } catch {
    // Another library was loaded first.
  }
  const libc = koffi.load('libc.so.6')
  const madvise = libc.func('int madvise(uintptr_t, size_t, int)')
  const pageBytes = BigInt(libc.func('int getpagesize()')())
  return (array) => {
    // The partial pages at both ends also hold other allocations.
    const address = koffi.address(array)
    const start = (address + pageBytes - 1n) & -pageBytes
    const end = (address + BigInt(array.byteLength)) & -pageBytes
    if (end > start) madvise(start, end - start, madvDontNeed)
  }
}
