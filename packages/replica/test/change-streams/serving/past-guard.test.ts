import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import * as fc from 'fast-check'
import {
  cursorAt,
  readCursor,
  refusalOfCursor,
} from '../../../src/change-streams/serving/cursor.ts'
import {
  cursorSignatureLength,
  type CursorSigner,
} from '../../../src/change-streams/serving/cursor-signer.ts'
import {
  type CursorReach,
  mayResume,
  openEnvelope,
  signedHead,
} from '../../../src/change-streams/serving/past-guard.ts'
import { StreamSignatures } from '../../../src/change-streams/serving/stream-signatures.ts'

const sign = (bytes: Uint8Array): Uint8Array =>
  createHmac('sha256', 'fixture').update(bytes).digest().subarray(0, cursorSignatureLength)
const signer: CursorSigner = {
  isSigning: true,
  acceptsUnsigned: false,
  sign,
  verifies: (bytes, signature) => bytesEqual(sign(bytes), signature),
}
const madeUp = [{ scheme: 'digest', id: 'admin:made up' }]
const realm = { layoutId: 7, isAboveUnits: true }
const runs = { seed: 101, numRuns: 2_000 }

const small = fc.nat(2)
const positions = fc
  .uniqueArray(fc.tuple(small, fc.record({ zxid: small, index: small })), {
    selector: ([group]) => group,
    minLength: 1,
  })
  .map((entries) => new Map(entries))

const at = (zxid: number, index = 0) =>
  cursorAt({ zxid, digestHigh: 0, digestLow: 0 }, undefined, index)

function passes(head: Uint8Array, reach: CursorReach): boolean {
  return mayResume(signer, madeUp, openEnvelope(head), reach)
}

test('a cursor passes only with the signed groups, each at its position or after its floor', () => {
  fc.assert(
    fc.property(positions, positions, fc.uniqueArray(small), (signed, shown, moving) => {
      const head = signedHead(signer, { realm, positions: signed }, new Set(moving))!
      const isWithin = [...signed].every(([group, floor]) => {
        const own = shown.get(group)
        const ahead = own ? own.zxid - floor.zxid || own.index - floor.index : -1
        return ahead === 0 || (ahead > 0 && moving.includes(group))
      })
      assert.ok(passes(head, { realm, positions: [...signed].toReversed() }))
      assert.equal(
        passes(head, { realm, positions: shown }),
        isWithin && shown.size === signed.size,
      )
    }),
    runs,
  )
})

test('the signature of one unit or layout is not valid above the units or in another layout', () => {
  const own = { positions: new Map([[0, { zxid: 5, index: 0 }]]) }
  const head = signedHead(signer, { ...own, realm: { ...realm, isAboveUnits: false } })!
  for (const other of [{ realm }, { realm: { layoutId: 8, isAboveUnits: false } }, {}])
    assert.ok(!passes(head, { ...own, ...other }))
})

test('no bytes after the version make the parser throw, or pass for a signature', () => {
  const reach = { positions: new Map([[0, { zxid: 5, index: 0 }]]) }
  const mostlyZeros = fc.array(fc.oneof(fc.constant(0), fc.constant(1), fc.nat(255)), {
    maxLength: 60,
    size: 'max',
  })
  fc.assert(
    fc.property(mostlyZeros, (rest) => !passes(Uint8Array.of(2, 3, ...rest), reach)),
    runs,
  )
})

test('an unsigned cursor needs a verified login, except during an upgrade', () => {
  const unsigned = openEnvelope(Uint8Array.of(1, 0))
  const reach = { positions: new Map([[0, { zxid: 5, index: 0 }]]) }
  assert.ok(!mayResume(signer, madeUp, unsigned, reach))
  assert.ok(mayResume(signer, [{ scheme: 'sasl', id: 'app' }], unsigned, reach))
  assert.ok(mayResume({ ...signer, acceptsUnsigned: true }, madeUp, unsigned, reach))
  assert.equal(signedHead({ ...signer, isSigning: false }, reach), null)
})

test('a kept signature admits only its own position', () => {
  const signatures = new StreamSignatures(signer)
  signatures.headOf(at(4))
  const between = openEnvelope(signatures.headOf(at(5)))
  const within = openEnvelope(signatures.headOf(at(5, 1)))
  assert.ok(signatures.admits(madeUp, between, at(5)))
  assert.ok(signatures.admits(madeUp, within, at(5, 1)))
  assert.ok(!signatures.admits(madeUp, between, at(4)))
  assert.ok(!signatures.admits(madeUp, within, at(5)))
})

test('the stored cursors of format 3 open, and are foreign to a server that knows no signatures', () => {
  const fixture = new URL('../../fixtures/signed-cursors-3.json', import.meta.url)
  const { cursors } = JSON.parse(readFileSync(fixture, 'utf8')) as { cursors: string[] }
  assert.equal(cursors.length, 2)
  for (const hex of cursors) {
    const bytes = Buffer.from(hex, 'hex')
    const envelope = openEnvelope(bytes)
    const cursor = readCursor(envelope.cursor)!
    assert.equal(cursor.zxid, 0x1_0000_0009)
    assert.ok(new StreamSignatures(signer).admits(madeUp, envelope, cursor))
    assert.equal(refusalOfCursor(bytes), ChangeStatus.foreign)
  }
})
