import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode, type OpName } from '@quorate/protocol/client/op-code'
import { operationOf } from '@quorate/replica/front/operations'
import { checkGrants } from './grant-cases.ts'
import { codecsByNeed, namesByRule } from './sample-requests.ts'

test('every operation has a rule that a test covers', () => {
  for (const name of Object.keys(OpCode) as OpName[]) {
    const { grant } = operationOf(OpCode[name])
    const hasSample = name in codecsByNeed.read || name in codecsByNeed.write
    assert.ok(namesByRule[grant]?.includes(name) ?? hasSample, `add ${name} to sample-requests.ts`)
  }
})

test('grants on a standalone server', (t) => checkGrants(t, {}))
test('grants on a partitioned server', (t) => checkGrants(t, { isPartitioned: true }))
