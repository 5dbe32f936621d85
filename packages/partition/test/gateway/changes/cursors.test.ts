import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChangeScope, ChangeStatus } from '@quorate/protocol/client/change-records'
import * as fc from 'fast-check'
import {
  decodeHistoryCursor,
  decodeStreamCursor,
  encodeStreamCursor,
} from '../../../src/gateway/changes/cursors.ts'
import { subjectOf } from '../../../src/gateway/changes/subject.ts'
import { UnitPatterns } from '../../../src/model/unit-patterns.ts'

const patterns = new UnitPatterns(['/t/*'])
const subject = (path: string, scope: number = ChangeScope.subtree) =>
  subjectOf(patterns, path, scope)!
const position = { zxid: 5, digestHigh: -1, digestLow: 2, index: 3 }
const inUnit = { layoutId: 9, positions: new Map([[1, position]]), listed: undefined }
const listing = { layoutId: 9, positions: new Map([[0, position]]), listed: '/t/a' }

test('a stored cursor is still understood', () => {
  const hex =
    '020100000000000000097e1c578e00000001000000000000000000000005ffffffff0000000200000003000000042f742f61'
  const stored = Uint8Array.from(Buffer.from(hex, 'hex'))
  assert.deepEqual(decodeStreamCursor(subject('/t'), stored), listing)
  assert.deepEqual(encodeStreamCursor(subject('/t'), listing), stored)
})

test('a cursor within a unit is valid for all paths of that unit, and for no others', () => {
  const bytes = encodeStreamCursor(subject('/t/a'), inUnit)
  assert.deepEqual(decodeStreamCursor(subject('/t/a/x', ChangeScope.node), bytes), inUnit)
  for (const path of ['/t/b', '/t', '/other'])
    assert.equal(decodeStreamCursor(subject(path), bytes), ChangeStatus.invalid)
})

test('a stream reads all groups only if its scope can contain a unit', () => {
  const scopes = ['/', '/t', '/t/a', '/other'].map((path) =>
    Object.values(ChangeScope).filter((scope) => subject(path, scope).isAboveUnits),
  )
  assert.deepEqual(scopes, [[2], [1, 2], [], []])
})

test('a damaged cursor is refused or decoded, and never throws', () => {
  const valid = encodeStreamCursor(subject('/t'), listing)
  const damage = [fc.nat(valid.length), fc.nat(valid.length - 1), fc.nat(255)] as const
  const property = fc.property(...damage, (length, at, byte) => {
    const bytes = valid.with(at, byte).subarray(0, length)
    const cursor = decodeStreamCursor(subject('/t'), bytes)
    if (typeof cursor === 'object') assert.equal(length, valid.length)
    assert.equal(typeof decodeHistoryCursor(subject('/t'), bytes), 'number')
  })
  fc.assert(property, { seed: 1, numRuns: 300 })
})
