/** Loads glibc through the optional package `koffi`. */
import { createRequire } from 'node:module'

export interface Libc {
  /** The function with this C prototype. */
  func(prototype: string): unknown
  address(array: ArrayBufferView): bigint
}

interface Koffi extends Pick<Libc, 'address'> {
  config(settings: Readonly<Record<string, number>>): unknown
  load(name: string): Pick<Libc, 'func'>
}

/** @throws if the package or the library is missing */
export function loadLibc(): Libc {
  const koffi = createRequire(import.meta.url)('koffi') as Koffi
  try {
    // @quorate/gssapi needs this setting, and cannot apply it once a library is loaded.
    koffi.config({ async_stack_size: 1024 * 1024 })
  } catch {
    // Another library was loaded first.
  }
  const library = koffi.load('libc.so.6')
  return { func: (prototype) => library.func(prototype), address: (array) => koffi.address(array) }
}
