import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import { type AccessRules, noRules } from '@quorate/replica/access/access-rules'
import { TenantRights } from '../../src/partitions/checkers/clients/tenant-rights.ts'

function granting(path: string): AccessRules {
  return { ...noRules, mode: 'enforce', grants: [{ subject: 'everyone', path, allow: 'read' }] }
}

test('only rules that a gateway has used since a change excuse its missing event', () => {
  const rights = new TenantRights()
  const isExcused = (index: number): boolean =>
    rights.mayWithhold({ event: EventType.nodeDataChanged, path: '/x', index })
  const server = { versions: [granting('/y'), granting('/x')], keptIndex: undefined }
  rights.moved(server, 1)
  assert.equal(isExcused(1), false)
  server.versions.push(granting('/y'))
  rights.refresh(3)
  server.versions.push(granting('/x'))
  rights.refresh(5)
  assert.deepEqual([2, 5, 6].map(isExcused), [true, true, false])
  rights.moved({ versions: [granting('/y')], keptIndex: undefined }, 7)
  rights.moved(server, 9)
  assert.deepEqual([9, 10].map(isExcused), [true, false])
})
