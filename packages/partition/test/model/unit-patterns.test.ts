import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UnitPatterns } from '../../src/model/unit-patterns.ts'

test('a path belongs to the unit whose top node matches a pattern', () => {
  const patterns = new UnitPatterns(['/tenants/*', '/apps/*/shard-*', '/billing'])
  const units = {
    '/': undefined,
    '/tenants': undefined,
    '/tenants/': undefined,
    '/tenants/a': '/tenants/a',
    '/tenants/a/': '/tenants/a',
    '/tenants/é/x/y': '/tenants/é',
    '/apps/x/other': undefined,
    '/apps/x/shard-1/lock': '/apps/x/shard-1',
    '/billing/x': '/billing',
    '/billings': undefined,
    'tenants/a': undefined,
  }
  for (const [path, unit] of Object.entries(units)) assert.equal(patterns.unitOf(path), unit, path)
  const above = ['/', '/tenants', '/apps', '/apps/x']
  for (const path of [...above, '/tenants/a', '/billing', '/other', '/apps/x/y'])
    assert.equal(patterns.isAboveUnits(path), above.includes(path), path)
})

test('/zookeeper is in no unit', () => {
  const patterns = new UnitPatterns(['/*'])
  assert.equal(patterns.unitOf('/zookeeper/config'), undefined)
  assert.equal(patterns.unitOf('/zookeepers/x'), '/zookeepers')
})

test('invalid and nested patterns are refused', () => {
  for (const text of ['', '/', 'a/*', '/a/', '/a//b', '/a/**', '/a/..', '/zookeeper/*', '/a\n'])
    assert.throws(() => new UnitPatterns([text]), { code: 'PARTITION_PATTERN_INVALID' }, text)
  for (const outer of ['/*', '/a', '/a*'])
    assert.throws(() => new UnitPatterns([outer, '/a/*']), { code: 'PARTITION_PATTERNS_NESTED' })
})

test('accepted patterns never put one unit inside another', () => {
  let state = 1
  const pick = <T>(items: T[]) => items[(state = (state * 48_271) % 2_147_483_647) % items.length]
  const path = (names: string[]) =>
    Array.from({ length: pick([1, 2, 3]) }, () => `/${pick(names)}`).join('')
  let unitCount = 0
  for (let round = 0; round < 2_000; round++) {
    const texts = [0, 1].map(() => path(['a', 'b', 'ab', '*', 'a*', '*b', 'b*a']))
    const sample = path(['a', 'b', 'ab', 'ba', 'c'])
    const alone = texts.flatMap((text) => new UnitPatterns([text]).unitOf(sample) ?? [])
    if (new Set(alone).size < 2) unitCount += alone.length
    else assert.throws(() => new UnitPatterns(texts), { code: 'PARTITION_PATTERNS_NESTED' })
  }
  assert.ok(unitCount > 100)
})

test('a matching node with a path of more than 1,024 characters is not a unit', () => {
  const patterns = new UnitPatterns(['/t/*'])
  const longest = '/t/'.padEnd(1_024, 'a')
  assert.equal(patterns.unitOf(`${longest}/child`), longest)
  assert.equal(patterns.unitOf(`${longest}a`), undefined)
  assert.equal(patterns.unitOf(`${longest}a/child`), undefined)
})
