/** Shorter copies are faster byte by byte, because `set` needs a new view of the source. */
const setBytesMin = 80

/** Copies `source[start, end)` to `target[at, …)`, which must be large enough. Both may be the same array. */
export function copyBytes(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  if (end - start >= setBytesMin)
    target.set(start === 0 && end === source.length ? source : source.subarray(start, end), at)
  else if (source === target) target.copyWithin(at, start, end)
  else for (let i = start; i < end; i++) target[at++] = source[i]!
}
