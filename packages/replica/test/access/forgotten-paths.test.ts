import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  addForgotten,
  forgets,
  forgottenBoundsOf,
  type ForgottenPath,
  parseForgotten,
} from '../../src/access/forgotten-paths.ts'

const entry = (path: string, at: number): ForgottenPath => ({ path, zxids: { 0: at }, timeMs: at })

test('version 1 of the stored list is read', () => {
  const text = readFileSync(new URL('../fixtures/forgotten-1.json', import.meta.url), 'utf8')
  assert.deepEqual(parseForgotten(text), [
    {
      path: '/app/password',
      zxids: { 0: 0x1_0000_002a, 1: 0x1_0000_0005 },
      timeMs: 1_798_848_000_000,
    },
  ])
})

test('a damaged list or a later version is not mistaken for an empty list', () => {
  for (const text of [
    '{',
    'null',
    '{"version":1,"paths":[{"path":"/a","zxids":{"0":"1"},"timeMs":1}]}',
    '{"version":1,"paths":[{"path":"a","zxids":{},"timeMs":1}]}',
    '{"version":2,"paths":[]}',
    '{"version":1,"paths":[{"path":"/a"}]}',
  ])
    assert.equal(parseForgotten(text), 'unreadable')
  assert.deepEqual(parseForgotten(''), [])
})

test('an entry replaces the earlier ones in its subtree, and no others', () => {
  const kept = [entry('/ab', 1), entry('/', 1), entry('/a/later', 6)]
  const text = addForgotten([entry('/a', 2), entry('/a/b', 3), ...kept], entry('/a', 5), {
    bytesMax: 999,
    expiredMs: 4,
  })
  assert.deepEqual(parseForgotten(text!), [...kept, entry('/a', 5)])
})

test('a full list merges its expired entries, and otherwise takes no more', () => {
  const full = [entry('/a', 1), entry('/b', 2), entry('/c', 3)]
  const add = (expiredMs: number) =>
    addForgotten(full, entry('/d', 4), { bytesMax: 145, expiredMs })
  assert.equal(add(0), undefined)
  assert.deepEqual(parseForgotten(add(3)!), [
    { ...entry('/', 2), timeMs: 0 },
    entry('/c', 3),
    entry('/d', 4),
  ])
})

test('no addition makes a forgotten value readable again', () => {
  const anyEntry = fc.record({
    path: fc.constantFrom('/', '/a', '/a/b', '/ab', '/c'),
    zxids: fc.dictionary(fc.constantFrom('0', '1', '2'), fc.nat(9)),
    timeMs: fc.nat(9),
  })
  fc.assert(
    fc.property(fc.array(anyEntry), anyEntry, fc.nat(9), (before, added, expiredMs) => {
      const text = addForgotten(before, added, { bytesMax: 250, expiredMs })
      fc.pre(text !== undefined)
      for (const { path, zxids } of [...before, added])
        for (const [group, zxid] of Object.entries(zxids))
          assert.ok(
            (parseForgotten(text) as ForgottenPath[]).some((it) =>
              forgets(it, { path, group: +group, zxid }),
            ),
          )
    }),
  )
})

const zxidsOf = (...args: Parameters<typeof forgottenBoundsOf>) =>
  forgottenBoundsOf(...args).map(({ zxid }) => zxid)

test('a request is bounded by the entries above and below its path, from its zxid on', () => {
  const list = [entry('/', 4), entry('/a', 5), entry('/a/b/c', 6), entry('/other', 7)]
  assert.deepEqual(zxidsOf(list, '/a/b', 0, 5), [5, 6])
  assert.deepEqual(zxidsOf('unreadable', '/a'), [Number.MAX_SAFE_INTEGER])
  assert.deepEqual([...zxidsOf(list, '/zookeeper/quota'), ...zxidsOf(undefined, '/')], [])
})
