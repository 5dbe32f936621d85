import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { operationOf } from '../../src/front/operations.ts'

test('every write goes to the write handler', () => {
  const misrouted = Object.entries(OpCode).filter(([, type]) => {
    const { isWrite, handler } = operationOf(type)
    return isWrite && handler !== 'write'
  })
  assert.deepEqual(misrouted, [])
})

test('a request of an unknown type goes to the read handler', () => {
  for (const type of [-1_000, 99, 100_000]) assert.equal(operationOf(type).handler, 'read')
})
