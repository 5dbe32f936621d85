import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  type Division,
  formatDivision,
  formatList,
  parseDivision,
  parseList,
  rebalance,
} from '../../src/partitioner/division.ts'

const runs = { seed: 1, numRuns: 200 }
const named = (prefix: string, count: number) => Array.from({ length: count }, (_, n) => prefix + n)
const ownerOf = (division: Division, item: string) =>
  [...division].find(([, items]) => items.includes(item))?.[0]

test('a member that joins takes only its share, and one that leaves moves only its own items', () => {
  const toggles = fc.array(fc.constantFrom(...named('m', 7)), { maxLength: 30 })
  const property = fc.property(fc.nat(40), toggles, (itemCount, names) => {
    const items = named('i', itemCount)
    const lists = new Map<string, Set<string>>()
    let before: Division = new Map()
    for (const name of names) {
      const hasLeft = lists.delete(name)
      if (!hasLeft) lists.set(name, new Set(items))
      const after = rebalance(before, lists)
      const moved = items.filter((item) => ownerOf(before, item) !== ownerOf(after, item))
      assert.deepEqual(moved.toSorted(), (hasLeft ? before : after).get(name))
      if (!hasLeft) assert.equal(moved.length, Math.floor(itemCount / lists.size))
      const sizes = [...after.values()].map(({ length }) => length)
      assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1)
      before = after
    }
  })
  fc.assert(property, runs)
})

test('with different lists, each item goes to one member that lists it, and the result is stable', () => {
  const byMember = fc.dictionary(fc.constantFrom(...named('m', 5)), fc.subarray(named('i', 12)))
  const property = fc.property(byMember, byMember, (previous, listed) => {
    const lists = new Map(Object.entries(listed).map(([name, items]) => [name, new Set(items)]))
    const division = rebalance(new Map(Object.entries(previous)), lists)
    const all = new Set(Object.values(listed).flat())
    assert.deepEqual([...division.values()].flat().toSorted(), [...all].toSorted())
    for (const [name, items] of division) assert.ok(items.every((it) => lists.get(name)!.has(it)))
    assert.deepEqual(rebalance(division, new Map([...lists].toReversed())), division)
  })
  fc.assert(property, runs)
})

test('lists and divisions are read as they were written', () => {
  const items = fc.uniqueArray(fc.string({ unit: 'binary' }))
  const property = fc.property(fc.string(), items, (name, list) => {
    const division = new Map([[name, list]])
    assert.deepEqual(parseList(formatList(list)), new Set(list))
    assert.deepEqual(parseDivision(formatDivision(division)), division)
  })
  fc.assert(property, runs)
})

test('any other value is neither a list nor a division', () => {
  const other = fc.oneof(fc.string(), fc.json())
  fc.assert(
    fc.property(other, (text) => (parseList(text) ?? parseDivision(text)) === undefined),
    runs,
  )
  assert.equal(parseList('{"version":2,"items":["a"]}'), undefined)
  assert.equal(parseList('{"version":1,"items":[1]}'), undefined)
  assert.equal(parseDivision('{"version":1,"shares":{"a":"b"}}'), undefined)
})
