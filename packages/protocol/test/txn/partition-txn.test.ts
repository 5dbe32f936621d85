import assert from 'node:assert/strict'
import { test } from 'node:test'
import { aclList } from '../../src/client/acl.ts'
import { OpCode } from '../../src/client/op-code.ts'
import { decode, encode } from '../../src/jute/codec.ts'
import { JuteError } from '../../src/jute/jute-error.ts'
import { JuteWriter } from '../../src/jute/jute-writer.ts'
import { countPageEntries, partitionTxn } from '../../src/txn/partition-txn.ts'
import { txn, type Txn } from '../../src/txn/txn-records.ts'
import { isWellFormedTxn } from '../../src/txn/txn-structure.ts'
import * as fc from 'fast-check'
import { acls, data, int, long, object, session, text } from '../arbitraries.ts'

const entries = fc.array(fc.tuple(fc.boolean(), text, data, acls), { maxLength: 3 })
const page = entries.map((list) => {
  const writer = new JuteWriter()
  for (const [exists, path, content, acl] of list) {
    writer.writeBoolean(exists)
    writer.writeString(path)
    if (!exists) continue
    writer.writeBuffer(content)
    aclList.encode(writer, acl)
    writer.writeBytes(new Uint8Array(61))
  }
  return { bytes: writer.copy(), count: list.length }
})
const body = object({
  type: fc.constant(OpCode.partition),
  changes: fc.array(object({ key: text, json: fc.option(text) }), { maxLength: 3 }),
  zxidOffset: long,
  cleanUp: session,
  unit: text,
  page: fc.option(page.map(({ bytes }) => bytes)),
  purgeCount: int,
  keepsTop: fc.boolean(),
  result: text,
})
const header = object({
  clientId: session,
  cxid: int,
  zxid: long,
  time: long,
  type: fc.constant(605),
})
const whole: fc.Arbitrary<Txn> = object({ header, body, digest: fc.constant(undefined) })

function isDecodable(bytes: Uint8Array): boolean {
  try {
    return decode(txn, bytes).header.type === OpCode.partition
  } catch (error) {
    assert.ok(error instanceof JuteError)
    return false
  }
}

test('a partition transaction survives a round trip, and its page is counted', () => {
  fc.assert(
    fc.property(whole, page, (value, { bytes, count }) => {
      assert.deepEqual(decode(txn, encode(txn, value)), value)
      assert.equal(countPageEntries(bytes), count)
    }),
    { seed: 1 },
  )
})

test('a truncated or altered partition transaction is well formed exactly if it can be decoded', () => {
  fc.assert(
    fc.property(whole, fc.nat(), fc.nat(255), (value, position, replacement) => {
      const bytes = encode(txn, value)
      const at = 32 + (position % (bytes.length - 32))
      assert.equal(isWellFormedTxn(bytes, 0, at), false)
      const altered = bytes.with(at, replacement)
      assert.equal(isWellFormedTxn(altered, 0, altered.length), isDecodable(altered))
    }),
    { numRuns: 500, seed: 2 },
  )
})

test('another version is refused with its number', () => {
  assert.throws(() => decode(partitionTxn, Uint8Array.of(0, 0, 0, 2)), /has version 2; expected 1/)
})
