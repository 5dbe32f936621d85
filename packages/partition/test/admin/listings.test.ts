import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Listed, overviewOf, unitPageOf } from '../../src/admin/listings.ts'
import { partitionDefaults } from '../../src/model/settings.ts'
import { UnitPatterns } from '../../src/model/unit-patterns.ts'

function listedOf(
  names: readonly string[],
  connected?: { root: number[]; group: number[] },
): Listed {
  const units = new Map(names.map((name, i) => [name, { group: 1 + (i % 2), changedAt: 1 }]))
  const groups = [1, 2].map((id) => ({ id, founders: [], hosts: [1, 2, 3] }))
  const counts = {
    epoch: 1,
    position: 0,
    zxid: 0,
    nodeCount: 9,
    ephemeralCount: 0,
    watchCount: 0,
    dataBytes: 5,
    writeCount: 0,
  }
  const status = {
    ...counts,
    serverId: 1,
    leaderId: 1,
    voters: [1, 2, 3],
    observers: [],
    caughtUp: [2],
    ...(connected && { connected: connected.group }),
  }
  const load = { writesPerSecond: 4, nodeCount: 1, dataBytes: 0 }
  const reading = new Map([
    [
      0,
      {
        status: { ...status, caughtUp: [2, 3], ...(connected && { connected: connected.root }) },
        writesPerSecond: 4,
        loadByUnit: new Map([['/t/pinned', load]]),
      },
    ],
    [1, { status, writesPerSecond: 0, loadByUnit: new Map() }],
  ])
  return { placement: { groups, units, decisions: [] }, reading, wallMs: 0 }
}

function pagesOf(listed: Listed, group?: number): string[][] {
  const pages: string[][] = []
  for (let after: string | null = ''; after !== null;) {
    const page = unitPageOf({ after, ...(group !== undefined && { group }) }, listed)
    pages.push(page.units.map(({ unit }) => unit))
    after = page.next
  }
  return pages
}

test('the pages list every unit once and in order, including those that never left the root group', () => {
  const names = Array.from({ length: 2_500 }, (_, i) => `/t/${i}`)
  const pages = pagesOf(listedOf(names))
  assert.deepEqual(
    pages.map(({ length }) => length),
    [1_000, 1_000, 501],
  )
  assert.deepEqual(pages.flat(), [...names, '/t/pinned'].toSorted())
  assert.equal(pagesOf(listedOf(names), 2).flat().length, 1_250)
})

test('long paths make shorter pages', () => {
  const names = ['a', 'b', 'c'].map((letter) => `/t/${letter.repeat(60_000)}`)
  assert.deepEqual(
    pagesOf(listedOf(names)).map(({ length }) => length),
    [2, 2],
  )
})

test('the overview shows which groups are degraded or do not answer', () => {
  const settings = { ...partitionDefaults, patterns: new UnitPatterns(['/t/*']) }
  const { groups, busiestUnits } = overviewOf(settings, listedOf(['/t/a', '/t/b', '/t/c']))
  assert.deepEqual(
    groups.map(({ state, leaderId, behind, unitCount }) => [state, leaderId, behind, unitCount]),
    [
      ['serving', 1, [], 1],
      ['degraded', 1, [3], 2],
      ['unavailable', null, [], 1],
    ],
  )
  assert.deepEqual(
    busiestUnits.map(({ unit }) => unit),
    ['/t/pinned'],
  )
})

test('a server is unreachable only if both leaders say that it is not connected', () => {
  const settings = { ...partitionDefaults, patterns: new UnitPatterns(['/t/*']) }
  const all = [1, 2, 3]
  const two = [1, 2]
  assert.deepEqual(
    [
      { root: two, group: two },
      { root: all, group: two },
      { root: two, group: all },
      undefined,
    ].map((connected) => overviewOf(settings, listedOf([], connected)).groups[1].unreachable),
    [[3], [], [], []],
  )
})
