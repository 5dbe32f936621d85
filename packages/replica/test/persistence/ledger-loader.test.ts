import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { LedgerLoader } from '../../src/persistence/ledger-loader.ts'

const treeOptions = { extendedTypesEnabled: true }

/** Changes nothing, as there is no such node. */
function setData(zxid: number, data: Uint8Array): Uint8Array {
  const body = { type: OpCode.setData, path: '/none', data, version: 1 } as const
  const header = { clientId: 1n as SessionId, cxid: 1, zxid, time: 1, type: OpCode.setData }
  return encode(txn, { header, body, digest: undefined })
}

test('loading large transactions keeps no more in memory than a leader would send from memory', () => {
  const loader = new LedgerLoader({ treeOptions, recentCountMax: 500 })
  const data = new Uint8Array(1_000_000)
  for (let zxid = 1; zxid <= 100; zxid++) {
    const bytes = setData(zxid, data)
    loader.replay(zxid, bytes, 0, bytes.length)
  }
  assert.deepEqual(
    loader.recent.map(({ zxid }) => zxid),
    Array.from({ length: 33 }, (_, i) => 68 + i),
  )
})
