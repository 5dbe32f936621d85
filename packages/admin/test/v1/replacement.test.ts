import assert from 'node:assert/strict'
import { it } from 'node:test'
import { type EntryKind, replaceEntry } from '../../src/v1/replacement.ts'

/** An entry is its key and its value, such as `a1`. */
const kind: EntryKind<string> = {
  keyOf: (entry) => entry[0],
  nameOf: String,
  isSame: (entry, other) => entry === other,
  obstacleOf: String,
}
const put = (entry: string, replaces?: string | null) =>
  replaceEntry(['a1', 'b1'], kind, { entry, replaces }).entries.toSorted().join(' ')

it('replaces any entry with the key if the caller states nothing', () => {
  assert.equal(put('a2'), 'a2 b1')
})

it('adds an entry, but not in place of another', () => {
  assert.equal(put('c1', null), 'a1 b1 c1')
  assert.throws(() => put('a2', null), { code: 'SETTING_EXISTS' })
  assert.throws(() => put('b2', 'a1'), { code: 'SETTING_EXISTS' })
})

it('changes the value or the key of the entry that the caller has read', () => {
  assert.equal(put('a2', 'a1'), 'a2 b1')
  assert.equal(put('c1', 'a1'), 'b1 c1')
  assert.equal(put('b1', 'a1'), 'b1')
})

it('refuses if that entry has changed or is gone', () => {
  assert.throws(() => put('a2', 'a0'), { code: 'SETTING_CHANGED' })
  assert.throws(() => put('b1', 'a0'), { code: 'SETTING_CHANGED' })
  assert.throws(() => put('c2', 'c1'), { code: 'SETTING_CHANGED' })
})

it('accepts the repetition of a change that was made', () => {
  for (const replaces of [null, 'a0', 'c1']) assert.equal(put('a1', replaces), 'a1 b1')
})
