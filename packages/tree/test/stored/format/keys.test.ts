import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { compareKeys } from '../../../src/stored/ports/key-order.ts'
import { keyLengthMax, type KeyRange } from '../../../src/stored/ports/key-value-store.ts'
import * as fc from 'fast-check'
import { childRange, isAbbreviated, nodeKey, pathInKey } from '../../../src/stored/format/keys.ts'
import { ownedKey } from '../../../src/stored/format/owner-index.ts'

const options = { seed: 25, numRuns: 300 }
const name = fc
  .tuple(
    fc.constantFrom(0, 0, 0, 253, 254, 255, 509, 510, 511, 3_000),
    fc.constantFrom('a', 'a.', 'a0', 'b', '#', 'ü'),
  )
  .map(([padding, end]) => 'x'.repeat(padding) + end)
const names = fc.array(name, { maxLength: 3 })

const pathOf = (parts: readonly string[]): Uint8Array => utf8Encode(`/${parts.join('/')}`)
const keyOf = (parts: readonly string[]): Uint8Array => nodeKey(pathOf(parts))
const hash = (text: string): Buffer => createHash('sha256').update(text).digest()
const isIn = ({ start, end }: KeyRange, key: Uint8Array): boolean =>
  compareKeys(start, key) <= 0 && compareKeys(key, end) < 0

test('a long parent path or name is abbreviated by its SHA-256', () => {
  const parent = 'p'.repeat(600)
  const last = 'n'.repeat(300)
  const parts = [
    utf8Encode('#'),
    hash(`/${parent}`),
    utf8Encode(`/${last.slice(0, 255)}`),
    hash(last),
  ]
  assert.deepEqual(Buffer.from(pathInKey(keyOf([parent, last]))), Buffer.concat(parts))
})

test('different paths have different keys of bounded length, and a parent sorts first', () => {
  const property = fc.property(names, name, names, (parent, last, other) => {
    const node = [...parent, last]
    const path = pathOf(node)
    assert.ok(ownedKey({ path, ownerHigh: 1, ownerLow: 1 }).length < keyLengthMax)
    assert.ok(compareKeys(keyOf(parent), keyOf(node)) < 0)
    assert.equal(compareKeys(keyOf(node), keyOf(other)) === 0, node.join('/') === other.join('/'))
    if (!isAbbreviated(path)) assert.deepEqual(pathInKey(keyOf(node)), path)
  })
  fc.assert(property, options)
})

test('the range of a node holds its children and nothing else', () => {
  const property = fc.property(names, name, name, names, (parent, a, b, other) => {
    const range = childRange(pathOf(parent))
    const isChild =
      other.length === parent.length + 1 && parent.every((part, at) => part === other[at])
    assert.equal(isIn(range, keyOf(other)), isChild)
    assert.ok(isIn(range, keyOf([...parent, a])))
    assert.ok(!isIn(range, keyOf([...parent, a, b])))
    if (parent.length > 0)
      assert.ok(!isIn(range, keyOf([...parent.slice(0, -1), `${parent.at(-1)}0`, a])))
    const order = compareKeys(keyOf([...parent, a]), keyOf([...parent, b]))
    assert.equal(isIn(childRange(pathOf(parent), utf8Encode(a)), keyOf([...parent, b])), order < 0)
    if (Math.min(utf8Encode(a).length, utf8Encode(b).length) <= 255)
      assert.equal(Math.sign(order), Buffer.compare(utf8Encode(a), utf8Encode(b)))
  })
  fc.assert(property, options)
})

test('a relative path never has the key of a node', () => {
  assert.deepEqual(nodeKey(utf8Encode('')), keyOf([]))
  for (const path of ['a', 'a/b', `#${'x'.repeat(2_000)}/b`])
    assert.ok(compareKeys(nodeKey(utf8Encode(path)), childRange(pathOf(['a', 'b', 'c'])).end) > 0)
})
