import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventType } from '@quorate/protocol/client/watch-event'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { WatchTable } from '@quorate/tree/watches/watch-table'
import { replay, type Watch } from '../../src/group/watch-replay.ts'

test('small replays share one table, and leave no watches in it', (t) => {
  const add = t.mock.method(WatchTable.prototype, 'addPersistent')
  const events = [{ type: EventType.nodeDataChanged, path: '/a', zxid: 1, acl: [] }]
  const late: Watch[] = [[utf8Encode('/a'), 'persistent']]
  const known = late.map((watch) => ({ watch, unseenCount: 0 }))
  assert.deepEqual(replay(events, { late, known }), { missed: [], remaining: late })
  assert.deepEqual(replay(events, { late, known: [] }), { missed: events, remaining: late })
  const tables = new Set(add.mock.calls.map((call) => call.this as WatchTable))
  assert.deepEqual(
    Array.from(tables, (table) => table.watchCount),
    [0],
  )
})
