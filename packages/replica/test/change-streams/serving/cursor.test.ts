import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChangeScope } from '@quorate/protocol/client/change-records'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import {
  cursorAt,
  encodeCursor,
  encodeHistoryCursor,
  fitsScope,
  listingOf,
  readCursor,
  readHistoryCursor,
} from '../../../src/change-streams/serving/cursor.ts'
import {
  covers,
  scopeHash,
  visitCoveringHashes,
} from '../../../src/change-streams/serving/stream-scope.ts'

const zxids = fc.maxSafeNat()
const positions = fc.record({ zxid: zxids, digestHigh: fc.integer(), digestLow: fc.integer() })
const paths = fc
  .array(fc.constantFrom('a', 'ab', 'é'), { maxLength: 3 })
  .map((names) => `/${names.join('/')}`)
const scopes = fc.constantFrom(...Object.values(ChangeScope))
const cursors = fc
  .tuple(positions, fc.option(paths, { nil: undefined }), fc.nat())
  .map(([position, path, index]) => {
    const scope = { path: utf8Encode('/'), scope: ChangeScope.subtree }
    return cursorAt(position, path === undefined ? path : listingOf(scope, utf8Encode(path)), index)
  })

test('a cursor decodes to what was encoded', () => {
  fc.assert(
    fc.property(cursors, zxids, (cursor, oldestZxid) => {
      assert.deepEqual(readCursor(encodeCursor(cursor)), cursor)
      const { listing: _, ...head } = cursor
      const before = { ...head, oldestZxid }
      assert.deepEqual(readHistoryCursor(encodeHistoryCursor(before)), before)
    }),
  )
})

test('damaged bytes are refused, or are exactly the encoding of another cursor', () => {
  const edits = fc.array(fc.tuple(fc.nat(40), fc.nat(255)), { maxLength: 3 })
  fc.assert(
    fc.property(cursors, edits, fc.nat(40), (original, changes, length) => {
      const bytes = new Uint8Array(length)
      bytes.set(encodeCursor(original).subarray(0, length))
      for (const [at, byte] of changes) bytes[at] = byte
      const cursor = readCursor(bytes)
      const before = readHistoryCursor(bytes)
      if (before !== undefined) assert.deepEqual(encodeHistoryCursor(before), bytes)
      if (cursor === undefined) return
      assert.deepEqual(encodeCursor(cursor), bytes)
      assert.ok(cursor.index >= 0 && cursor.zxid >= 0 && Number.isSafeInteger(cursor.zxid))
    }),
    { numRuns: 1_000 },
  )
})

test('a stored cursor of the first version continues its listing', () => {
  const hex = '01 0000000100000007 00000002fffffffe 00000003 326f047f 2f612f62'.replaceAll(' ', '')
  const cursor = readCursor(Uint8Array.from(Buffer.from(hex, 'hex')))!
  const scope = { path: utf8Encode('/a'), scope: ChangeScope.subtree }
  const position = { zxid: 2 ** 32 + 7, digestHigh: 2, digestLow: -2 }
  assert.deepEqual(cursor, cursorAt(position, listingOf(scope, utf8Encode('/a/b')), 3))
  assert.ok(fitsScope(cursor, scope))
  assert.ok(!fitsScope(cursor, { ...scope, scope: ChangeScope.children }))
})

test('a change finds exactly the scopes that cover its path', () => {
  fc.assert(
    fc.property(paths, scopes, paths, (top, scope, path) => {
      const isBelow = path.startsWith(top === '/' ? top : `${top}/`)
      const isChild = (path.slice(0, path.lastIndexOf('/')) || '/') === top
      const expected = path === top || [false, isChild, isBelow][scope]
      const stream = { path: utf8Encode(top), scope }
      const bytes = utf8Encode(`/${path}/`)
      const hashes: number[] = []
      visitCoveringHashes(bytes, 1, bytes.length - 1, (hash) => hashes.push(hash))
      assert.equal(covers(stream, bytes, 1, bytes.length - 1), expected)
      assert.equal(hashes.includes(scopeHash(stream)), expected)
    }),
    { numRuns: 500 },
  )
})
