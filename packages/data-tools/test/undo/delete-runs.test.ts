/** Generates the history of a mistaken recursive delete among applications, and compares the chosen run with the known answer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChangeType } from '@quorate/protocol/client/change-records'
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'
import * as fc from 'fast-check'
import { BurstFinder } from '../../src/undo/delete-bursts.ts'
import { isInRun, joinBursts, likeliest, rivalsOf } from '../../src/undo/delete-runs.ts'
import type { Change } from '../../src/undo/change.ts'

type DatedChange = Change & { readonly timeMs: number; readonly session: bigint }

const operator = 1n
const secondOperator = 2n
const producer = 3n
const consumer = 4n
const worker = 5n
const numbers = Array.from({ length: 60 }, (_, i) => i)
const incidents = fc.record({
  shape: fc.constantFrom('queue', 'flat', 'nested'),
  order: fc.oneof(
    fc.constant(numbers),
    fc.shuffledSubarray(numbers, { minLength: numbers.length }),
  ),
  batchSize: fc.constantFrom(1, 7, 1_000),
  breakAt: fc.integer({ min: 10, max: 40 }),
  breakMs: fc.constantFrom(0, 3_000, 30_000, 300_000, 3_600_000),
  finisher: fc.constantFrom(operator, secondOperator),
  routineGapMs: fc.constantFrom(50, 2_000, 40_000),
  routines: fc.subarray(['queue', 'tasks', 'flag']),
  backlogCount: fc.constantFrom(1, 4),
})
type Incident = typeof incidents extends fc.Arbitrary<infer T> ? T : never

const itemName = (number: number) => `job-${String(number).padStart(10, '0')}`
const pathOf = (number: number) => `/app/${itemName(number)}`

class History {
  readonly changes: DatedChange[] = []
  readonly statByPath = new Map<string, { cversion: number }>()
  timeMs = 1
  #zxid = 0

  /** Creates or deletes each path, in one transaction. */
  toggle(session: bigint, ...paths: string[]): void {
    const zxid = ++this.#zxid
    const timeMs = ++this.timeMs
    for (const path of paths) {
      const fresh = {
        czxid: zxid,
        ctime: timeMs,
        cversion: 0,
        version: 0,
        dataLength: 1,
        ephemeralOwner: 0n,
      }
      const stat = this.statByPath.get(path) ?? fresh
      const type = this.statByPath.delete(path) ? ChangeType.deleted : ChangeType.created
      if (stat === fresh) this.statByPath.set(path, stat)
      const parent = this.statByPath.get(parentOf(path))
      if (parent !== undefined) parent.cversion++
      this.changes.push({ type, path, zxid, timeMs, session, group: 0, stat } as DatedChange)
    }
  }

  runs() {
    const finder = new BurstFinder('/app')
    const byZxid = Map.groupBy(this.changes, ({ zxid }) => zxid)
    for (const it of this.changes.toReversed())
      finder.add(it, it.timeMs, byZxid.get(it.zxid)!.length === 1)
    return joinBursts(finder.finish())
  }
}

function play(incident: Incident) {
  const { shape, order, batchSize, breakAt, backlogCount, routines } = incident
  const history = new History()
  const subtreeOf = (number: number): string[] => {
    const path = `/app/data/${shape === 'queue' ? itemName(number) : `n${number}`}`
    return shape === 'nested' ? [`${path}/leaf`, path] : [path]
  }
  const stepByRoutine = new Map<string, number>()
  const turnOver = (name: string, session: bigint, pathsOf: (step: number) => string[]): void => {
    const step = stepByRoutine.get(name) ?? 0
    stepByRoutine.set(name, step + 1)
    for (const path of pathsOf(step).toReversed()) history.toggle(producer, path)
    if (step >= backlogCount)
      for (const path of pathsOf(step - backlogCount)) history.toggle(session, path)
  }
  const work = (queue: string): void => {
    for (let round = 0; round < 20; round++, history.timeMs += incident.routineGapMs) {
      if (routines.includes('queue'))
        turnOver(queue, consumer, (step) => [`${queue}/${itemName(100 + step)}`])
      if (routines.includes('tasks'))
        turnOver('tasks', worker, (step) => ['/a', '/b', ''].map((it) => `/app/t${step}${it}`))
      if (routines.includes('flag')) history.toggle(producer, '/app/flag')
    }
  }
  history.toggle(producer, '/app', '/app/data', '/app/jobs')
  for (const number of numbers) history.toggle(producer, ...subtreeOf(number).toReversed())
  history.timeMs += 60_000
  work('/app/data')
  const rest = [...history.statByPath.keys()].filter((it) => isAtOrBelow(parentOf(it), '/app/data'))
  const paths = [...new Set([...order.flatMap(subtreeOf), ...rest, '/app/data'])]
  const remove = (session: bigint, part: string[]): void => {
    while (part.length > 0) history.toggle(session, ...part.splice(0, batchSize))
  }
  remove(operator, paths.slice(0, breakAt))
  history.timeMs += incident.breakMs
  remove(incident.finisher, paths.slice(breakAt))
  work('/app/jobs')
  return {
    history,
    paths,
    mistakes: history.changes.filter(({ session }) => session <= secondOperator),
  }
}

function check(property: (incident: Incident) => void): void {
  fc.assert(fc.property(incidents, property), { seed: 1, numRuns: 400 })
}

test('the chosen run has the whole mistake and nothing else, or the rest is reported', () =>
  check((incident) => {
    const { history, mistakes } = play(incident)
    const runs = history.runs()
    const run = likeliest(runs)!
    const { finisher, breakMs, breakAt } = incident
    const isSplit = finisher !== operator || breakMs > 600_000
    const foundAt = isSplit ? breakAt : 0
    assert.deepEqual(
      history.changes.filter((it) => isInRun(run, it)),
      mistakes.slice(foundAt),
    )
    assert.ok(
      mistakes
        .slice(0, foundAt)
        .every((it) => rivalsOf(run, runs).some((rival) => isInRun(rival, it))),
    )
  }))

test('an undone run is chosen again until a newer delete follows, and a partly undone one even then', () =>
  check((incident) => {
    const { history, paths, mistakes } = play(incident)
    const isChosen = (change: Change) => isInRun(likeliest(history.runs())!, change)
    history.toggle(6n, ...paths.splice(-3).toReversed(), '/app/one', '/app/two')
    history.toggle(7n, '/app/one')
    assert.ok(isChosen(mistakes.at(-1)!))
    history.toggle(8n, ...paths.toReversed())
    assert.ok(isChosen(mistakes.at(-1)!))
    history.toggle(9n, '/app/two')
    assert.ok(!isChosen(mistakes.at(-1)!))
  }))

for (const { name, taken, goesOn } of [
  { name: 'stops with the mistake', taken: numbers.slice(0, 20), goesOn: false },
  { name: 'is out of order and goes on', taken: numbers.slice(0, 20).toReversed(), goesOn: true },
])
  test(`a consumer of a backlog that ${name} is no failed attempt`, () => {
    const history = new History()
    history.toggle(producer, '/app', ...numbers.map(pathOf))
    history.timeMs += 60_000
    for (const number of taken) {
      history.toggle(consumer, pathOf(number))
      history.toggle(producer, pathOf(100 + number))
    }
    history.toggle(operator, ...[...history.statByPath.keys()].toReversed())
    history.timeMs += 60_000
    history.toggle(producer, '/app', pathOf(0))
    if (goesOn) history.toggle(consumer, pathOf(0))
    assert.equal(likeliest(history.runs())!.nodeCount, 61)
  })

test('each delete of a subtree that is rebuilt in between is a run of its own', () => {
  const history = new History()
  for (let round = 0; round < 3; round++) {
    history.toggle(producer, '/app', '/app/a')
    history.toggle(worker, '/app/a', '/app')
  }
  assert.equal(history.runs().length, 3)
})
