import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { threadHooks } from '@quorate/protocol/platform/thread-hooks'
import { Tree } from '@quorate/tree/tree'
import { closeSession, create, TestReplica } from '../replica-fixture.ts'

test('the end of a large session reports the progress that keeps the heartbeats going', (t) => {
  const nodeCount = 1_000
  let observe: (() => void) | undefined
  t.mock.method(threadHooks, 'progressed', () => observe?.())
  const tree = new Tree({ extendedTypesEnabled: false })
  tree.createSystemNodes()
  const owner = new TestReplica({}, tree).connectedClient()
  for (let i = 0; i < nodeCount; i++) create(owner, `/${i}`, { flags: CreateMode.ephemeral })
  assert.equal(tree.ephemeralCount, nodeCount)

  const remainingCounts = [nodeCount]
  observe = () => void remainingCounts.push(tree.ephemeralCount)
  assert.equal(closeSession(owner).err, ErrorCode.Ok)
  assert.equal(tree.ephemeralCount, 0)
  const gaps = remainingCounts.map((count, at) => count - (remainingCounts[at + 1] ?? 0))
  const gapMax = Math.max(...gaps)
  assert.ok(gapMax <= 64, `${gapMax} deletes without a report`)
})
