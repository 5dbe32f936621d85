/** Work on long lists of names. It yields to the event loop between slices, so clients and peers are served meanwhile. */
import { setImmediate } from 'node:timers/promises'

const sliceLength = 8192

async function* slicesOf(names: Iterable<string>): AsyncGenerator<string[]> {
  let slice: string[] = []
  for (const name of names) {
    if (slice.push(name) < sliceLength) continue
    yield slice
    slice = []
    await setImmediate()
  }
  if (slice.length > 0) yield slice
}

/** A merge sort by UTF-16 code unit. */
export async function sortNames(names: Iterable<string>): Promise<readonly string[]> {
  const runs: string[][] = []
  for await (const slice of slicesOf(names)) runs.push(slice.toSorted())
  while (runs.length > 1) runs.push(await collect(merged(runs.shift()!, runs.shift()!)))
  return runs[0] ?? []
}

/** The names that contain `text`, in any case. */
export async function filterNames(names: Iterable<string>, text: string): Promise<string[]> {
  const wanted = text.toLowerCase()
  const found: string[] = []
  for await (const slice of slicesOf(names))
    found.push(...slice.filter((name) => name.toLowerCase().includes(wanted)))
  return found
}

async function collect(names: Iterable<string>): Promise<string[]> {
  const all: string[] = []
  for await (const slice of slicesOf(names)) all.push(...slice)
  return all
}

function* merged(left: readonly string[], right: readonly string[]): Generator<string> {
  let l = 0
  let r = 0
  while (l < left.length && r < right.length) yield left[l]! <= right[r]! ? left[l++]! : right[r++]!
  while (l < left.length) yield left[l++]!
  while (r < right.length) yield right[r++]!
}
