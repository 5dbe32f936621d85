/**
 * Checks counters, generated IDs and the shared configuration.
 *
 * 1. A counter's final value is at least its acknowledged increments, and at most those plus the increments with an unknown outcome.
 *    The counters of critical sections are written without a version check, so only the lock protects them.
 * 2. No ID is generated twice.
 * 3. Within the life of one client, the observed configuration never goes back.
 */
import type { CommittedTree } from '@quorate/simulator/history/committed-tree'
import { paths, sectionPath, exclusiveLocks } from '../events.ts'
import type { Findings, WorkerEntry, CheckInput } from './check-input.ts'

interface Tally {
  readonly counter: string
  readonly value: number
}

interface Sum {
  sure: number
  /** Increments with an unknown outcome, including those that killed workers had in flight. */
  unsure: number
}

export function judgeCounts({ committed, workerEntries }: CheckInput): Findings {
  const sums = sumsOf(workerEntries)
  const tallies = talliesOf(committed)
  const problems = tallies.flatMap(({ counter, value }) => {
    const { sure, unsure } = sums.get(counter) ?? { sure: 0, unsure: 0 }
    if (value >= sure && value <= sure + unsure) return []
    return [`${counter} is at ${value}, and was counted to ${sure}, or ${sure + unsure} at most`]
  })
  const unsure = [...sums.values()].reduce((sum, each) => sum + each.unsure, 0)
  return {
    problems: [...problems, ...drawnTwice(workerEntries), ...goneBack(workerEntries)],
    figures: [
      ...tallies.map(({ counter, value }) => [`value of ${counter}`, value] as const),
      ['counted in doubt', unsure],
    ],
  }
}

function sumsOf(workerEntries: readonly WorkerEntry[]): ReadonlyMap<string, Sum> {
  const sums = new Map<string, Sum>()
  /** Increments in flight, by worker and counter. One job of a worker increments each counter, except that several take turns on locks. */
  const open = new Map<string, number[]>()
  for (const { by, event } of workerEntries) {
    if (event.type !== 'countBegun' && event.type !== 'counted') continue
    const key = `${by} ${event.counter}`
    const begun = open.get(key) ?? []
    open.set(key, begun)
    if (event.type === 'countBegun') {
      begun.push(event.amount)
      continue
    }
    const amount = begun.pop() ?? 0
    const sum = sumOf(sums, event.counter)
    if (event.outcome === 'done') sum.sure += amount
    else if (event.outcome === 'in doubt') sum.unsure += amount
  }
  for (const [key, begun] of open)
    for (const amount of begun) sumOf(sums, key.slice(key.indexOf(' ') + 1)).unsure += amount
  return sums
}

function sumOf(sums: Map<string, Sum>, counter: string): Sum {
  const sum = sums.get(counter) ?? { sure: 0, unsure: 0 }
  sums.set(counter, sum)
  return sum
}

/** The final values of the counters, according to the transaction chronicle. */
function talliesOf(committed: CommittedTree): readonly Tally[] {
  const { nodes } = committed.now
  const tally = (counter: string, path: string, valueOf: (bytes: Buffer) => number): Tally => {
    const data = nodes.get(path)?.data ?? ''
    return { counter, value: data === '' ? 0 : valueOf(Buffer.from(data, 'latin1')) }
  }
  return [
    tally(paths.counter, paths.counter, Number),
    tally(paths.long, paths.long, (bytes) => Number(bytes.readBigInt64BE())),
    tally(paths.sharedCount, paths.sharedCount, (bytes) => bytes.readInt32BE()),
    tally(
      paths.config,
      paths.config,
      (bytes) => (JSON.parse(bytes.toString()) as { count: number }).count,
    ),
    ...exclusiveLocks.map((lock) => tally(lock, sectionPath(lock), Number)),
  ]
}

function drawnTwice(workerEntries: readonly WorkerEntry[]): readonly string[] {
  const drawnBy = new Map<number, string>()
  for (const { by, event } of workerEntries) {
    if (event.type !== 'numbered') continue
    const other = drawnBy.get(event.number)
    if (other !== undefined) return [`${event.number} was drawn by ${other} and by ${by}`]
    drawnBy.set(event.number, by)
  }
  return []
}

function goneBack(workerEntries: readonly WorkerEntry[]): readonly string[] {
  const seenBy = new Map<string, number>()
  for (const { by, event } of workerEntries) {
    if (event.type === 'began') seenBy.delete(by)
    if (event.type !== 'followed') continue
    const before = seenBy.get(by) ?? 0
    if (event.count < before)
      return [`${by} has seen the configuration go from ${before} back to ${event.count}`]
    seenBy.set(by, event.count)
  }
  return []
}
