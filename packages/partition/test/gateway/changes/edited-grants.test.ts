/** The rules change while a group builds a page of the history. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChangeStatus, historyPage, historyRequest } from '@quorate/protocol/client/change-records'
import { getDataResponse } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { stat, statLength } from '@quorate/protocol/client/stat'
import {
  emptySubtreePage,
  subtreeHistoryRequest,
  subtreePage,
} from '@quorate/protocol/client/subtree-records'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { AccessPolicy } from '@quorate/replica/access/access-policy'
import { type AccessRules, formatAccess, noRules } from '@quorate/replica/access/access-rules'
import { withStarts } from '@quorate/replica/access/grant-starts'
import { isBeforeGrant, type PastBounds } from '@quorate/replica/access/past-bounds'
import { accessPolicyOf } from '@quorate/replica/access/stored-access'
import { GatewayBed } from '../gateway-bed.ts'

const laterChange = { zxid: 100, timeMs: 100 }

/** The rules after an edit at the zxid, which leaves everyone a grant for each of the paths. */
function granting(before: AccessRules, paths: readonly string[], zxid: number): AccessPolicy {
  const grants = paths.map((path) => ({ subject: 'everyone', path, allow: 'read' as const }))
  const cut = { zxids: { 0: zxid, 1: zxid }, timeMs: zxid }
  const rules = withStarts(before, { ...before, mode: 'enforce', grants }, cut)
  return accessPolicyOf(utf8Encode(formatAccess(rules)), zxid).policy
}

/** Reads the history of `/t/a`, while the grant for it is replaced by grants for the paths. */
function readDuringEdit(paths: readonly string[]) {
  const bed = new GatewayBed()
  bed.accessPolicy = granting(noRules, ['/t/a'], 2)
  const client = bed.connect({ capabilities: Capability.subtreeHistory })
  const payload = encode(subtreePage, emptySubtreePage(ChangeStatus.ok))
  const outcome = { ok: true, value: { departed: [], groups: [] }, payload } as const
  bed.groups.outcomes['readSubtreeHistory'] = [outcome, outcome]
  bed.withhold(1)
  const request = { path: '/t/a', group: 1, before: null, sinceMs: 0 }
  client.send(OpCode.getSubtreeHistory, encode(subtreeHistoryRequest, request))
  bed.accessPolicy = granting(bed.accessPolicy.rules, paths, 3)
  bed.release(1)
  assert.deepEqual(client.take(), ['Ok'])
  const { bounds } = bed.groups.lastArgs.get('readSubtreeHistory 1') as { bounds: PastBounds }
  return {
    callCount: bed.groups.calls.length,
    hidesLaterChange: isBeforeGrant(bounds, laterChange, '/t/a'),
  }
}

test('a page is built again if its reader has lost the grant meanwhile', () => {
  assert.deepEqual(readDuringEdit([]), { callCount: 2, hidesLaterChange: true })
})

test("an edit that does not change the reader's access costs no further call", () => {
  assert.deepEqual(readDuringEdit(['/t/a', '/t/b']), { callCount: 1, hidesLaterChange: false })
})

/** The number of records in the history of `/t/a`, which has no changes. The grants are replaced while its present state is read. */
function presentStatesAfterEdit(paths: readonly string[]): number {
  const bed = new GatewayBed()
  bed.accessPolicy = granting(noRules, ['/t/a'], 2)
  const client = bed.connect({ capabilities: Capability.changes })
  const page = { status: ChangeStatus.ok, beginsAtZxid: 9, beginsAtMs: 9, next: null, records: [] }
  const payload = encode(historyPage, page)
  bed.groups.outcomes['readHistory'] = [{ ok: true, value: { departed: [] }, payload }]
  client.send(OpCode.getHistory, encode(historyRequest, { path: '/t/a', before: null, limit: 10 }))
  bed.accessPolicy = granting(bed.accessPolicy.rules, paths, 3)
  const node = { data: Uint8Array.of(1), stat: decode(stat, new Uint8Array(statLength)) }
  bed.lane(1).reply(0, encode(getDataResponse, node))
  return client.takeReply(historyPage).body.records.length
}

test("a history has the node's present state only if its reader still has the grant", () => {
  assert.equal(presentStatesAfterEdit(['/t/a', '/t/b']), 1)
  assert.equal(presentStatesAfterEdit([]), 0)
})
