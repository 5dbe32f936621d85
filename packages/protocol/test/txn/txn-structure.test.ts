import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { OpCode } from '../../src/client/op-code.ts'
import { decode, encode } from '../../src/jute/codec.ts'
import { JuteError } from '../../src/jute/jute-error.ts'
import { txn, type TxnBody, txnHeaderLength } from '../../src/txn/txn-records.ts'
import { isWellFormedTxn } from '../../src/txn/txn-structure.ts'
import type { SessionId } from '../../src/txn/zxid.ts'
import * as fc from 'fast-check'
import { anyTxn } from '../arbitraries.ts'

const header = { clientId: 1n as SessionId, cxid: 1, zxid: 1, time: 0 }

/** With bytes on both sides, which the check must not read. */
function isAccepted(bytes: Uint8Array): boolean {
  const padded = new Uint8Array(bytes.length + 40)
  padded.set(bytes, 3)
  return isWellFormedTxn(padded, 3, 3 + bytes.length)
}

/** Whether the codec decodes it, apart from the two forms that the check refuses on purpose. */
function isDecodable(bytes: Uint8Array): boolean {
  let body: TxnBody
  try {
    ;({ body } = decode(txn, bytes))
  } catch (error) {
    assert.ok(error instanceof JuteError)
    return false
  }
  const bodyLength = bytes.length - txnHeaderLength
  if (body.type === OpCode.closeSession) return bodyLength === 0 || bodyLength >= 4
  return body.type !== OpCode.multi || body.txns.every(({ type }) => type !== OpCode.multi)
}

test('transactions of every type are accepted, with and without a digest', () => {
  const types = new Set<number>()
  fc.assert(
    fc.property(anyTxn, (value) => {
      types.add(value.body.type)
      assert.ok(isAccepted(encode(txn, value)))
      assert.ok(isAccepted(encode(txn, { ...value, digest: undefined })))
    }),
    { numRuns: 2_000, seed: 1 },
  )
  assert.equal(types.size, 14)
})

test('a truncated or altered transaction is accepted exactly if the codec decodes it', () => {
  const byte = fc.oneof(fc.constantFrom(0, 1, 0x80, 0xff), fc.nat(255))
  fc.assert(
    fc.property(anyTxn, fc.nat(), byte, (value, position, replacement) => {
      const bytes = encode(txn, value)
      const at = position % bytes.length
      for (const damaged of [bytes.subarray(0, at), bytes.with(at, replacement)])
        assert.equal(isAccepted(damaged), isDecodable(damaged))
    }),
    { numRuns: 4_000, seed: 2 },
  )
})

test('the forms of old ZooKeeper versions are accepted', () => {
  const bodies: TxnBody[] = [
    { type: OpCode.closeSession, paths2Delete: undefined },
    {
      type: OpCode.create,
      path: '/a',
      data: null,
      acl: null,
      ephemeral: false,
      parentCVersion: undefined,
    },
  ]
  for (const body of bodies)
    for (const digest of [undefined, { version: 2, treeDigest: -1n }])
      assert.ok(isAccepted(encode(txn, { header: { ...header, type: body.type }, body, digest })))
})

test('a multi inside a multi is refused', () => {
  const { multi: type } = OpCode
  const body: TxnBody = { type, txns: [{ type, txns: [] }] }
  assert.equal(
    isAccepted(encode(txn, { header: { ...header, type }, body, digest: undefined })),
    false,
  )
})

for (const name of ['log.1.from-3.9.6', 'log.100000001.from-3.8.0'])
  test(`every transaction of Apache ZooKeeper's ${name} is accepted`, () => {
    const file = readFileSync(new URL(`../../../log/test/fixtures/${name}`, import.meta.url))
    let count = 0
    // After the file header, each record is: long checksum · int length · transaction · one byte.
    for (let at = 16; at + 12 <= file.length && file.readInt32BE(at + 8) > 0; count++) {
      const end = at + 12 + file.readInt32BE(at + 8)
      assert.ok(isWellFormedTxn(file, at + 12, end), `record ${count}`)
      at = end + 1
    }
    assert.ok(count > 1)
  })
