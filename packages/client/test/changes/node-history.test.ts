import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import {
  ChangeFlag,
  ChangeStatus,
  ChangeType,
  historyPage,
  type HistoryPage,
  type HistoryRecord,
  historyRequest,
  type HistoryRequest,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { useClient, world, zk } from '../support/fake-client.ts'
import { someStat } from '../support/records.ts'
import { settled } from '../support/settled.ts'

useClient('a/app')
beforeEach(() => world.connect(zk, { capabilities: Capability.changes }))

function record(value: string, fields: Partial<HistoryRecord> = {}): HistoryRecord {
  const writer = { session: 0n as SessionId, address: '', identities: [] }
  const change = { type: ChangeType.changed, flags: 0, zxid: 5, timeMs: 6, stat: someStat }
  return { ...change, value: utf8Encode(value), ...writer, ...fields }
}

async function answer(fields: Partial<HistoryPage>): Promise<HistoryRequest> {
  const [request] = await world.sentRequests()
  const page = { status: 0, beginsAtZxid: 1, beginsAtMs: 2, next: null, records: [], ...fields }
  await world.reply(request.xid, { body: encode(historyPage, page) })
  return request.body(historyRequest)
}

describe("a node's history", () => {
  it('joins short, empty and postponed pages up to the limit, and continues at `next`', async () => {
    const read = zk.history('/a', { limit: 2 })
    await answer({ records: [record('new')], next: Uint8Array.of(1) })
    await answer({ status: ChangeStatus.later })
    await world.advance(100)
    await answer({ next: Uint8Array.of(2) })
    const last = await answer({ records: [record('old')], next: Uint8Array.of(3) })
    assert.deepEqual(last, { path: '/app/a', before: Uint8Array.of(2), limit: 1 })
    const { entries, next } = await read
    assert.deepEqual([entries[0].value, entries[1].value], ['new', 'old'])
    const rest = zk.history('/a', { before: next })
    assert.deepEqual((await answer({})).before, Uint8Array.of(3))
    assert.deepEqual(await rest, { entries: [], next: undefined, beginsAt: { zxid: 1, timeMs: 2 } })
  })

  it('says why an entry has no value', async () => {
    const read = zk.history('/a', { codec: 'json' })
    const flagged = [ChangeFlag.unreadable, ChangeFlag.valueMissing].map((flags) =>
      record('', { flags }),
    )
    await answer({ records: [record('{'), ...flagged, record('', { type: ChangeType.deleted })] })
    assert.deepEqual(
      (await read).entries.map((entry) => [entry.value, entry.error?.code, entry.isValueMissing]),
      [
        [undefined, 'InvalidValue', false],
        [undefined, 'NoAuth', false],
        [undefined, undefined, true],
        [undefined, undefined, false],
      ],
    )
  })

  for (const isFound of [true, false])
    it(`waits for a search of the files ${isFound ? 'that finds the value' : 'for half its deadline'}`, async () => {
      const pending = record('', { flags: ChangeFlag.valueMissing | ChangeFlag.valuePending })
      const read = zk.history('/a', { deadlineMs: 100 })
      await answer({ records: [pending] })
      await world.advance(60)
      await answer({ records: [isFound ? record('old') : pending] })
      assert.deepEqual(
        (await read).entries.map((entry) => [entry.value, entry.isValueMissing]),
        [isFound ? ['old', false] : [undefined, true]],
      )
    })

  it('has one deadline for all of its requests', async () => {
    const read = settled(zk.history('/a', { deadlineMs: 100 }))
    await world.advance(60)
    await answer({ next: Uint8Array.of(1) })
    await world.advance(60)
    assert.equal(read.error?.code, 'OperationTimeout')
  })

  it('refuses invalid options', async () => {
    await assert.rejects(zk.history('/a', { limit: 0 }), { code: 'BadArguments' })
    await assert.rejects(zk.history('/a', { before: 'x' }), { code: 'CursorInvalid' })
  })
})
