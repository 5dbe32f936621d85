/**
 * Memory from which the log can be written to a device directly (ADR 19). It is page-aligned, and grows in place.
 *
 * A resizable buffer has pages of its own, which take no memory until they are used. Node has no other way to request alignment. Such a
 * buffer must never shrink: V8 would discard all optimised code of the thread, and from then on check for a detached buffer at every access
 * to any typed array.
 */

/** The alignment of a direct write's offset, length and address. If a device needs a larger one, the log falls back to the page cache. */
export const blockBytes = 4_096

/** Returns an empty array that can grow to `bytesMax` bytes. */
export function reservePages(bytesMax: number): Uint8Array {
  return new Uint8Array(new ArrayBuffer(0, { maxByteLength: bytesMax }))
}

/** Makes an array from {@link reservePages} at least `length` bytes long. */
export function growPages(pages: Uint8Array, length: number): void {
  if (length <= pages.length) return
  const buffer = pages.buffer as ArrayBuffer
  const doubled = 2 ** Math.ceil(Math.log2(Math.max(length, blockBytes)))
  buffer.resize(Math.max(length, Math.min(doubled, buffer.maxByteLength)))
}
