import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
} from '@quorate/protocol/txn/zxid'
import { StoreBuilder } from '../../../src/stored/build/store-builder.ts'
import type { KeyValueStore } from '../../../src/stored/ports/key-value-store.ts'
import { MemoryStoreDirectory } from '../../../src/stored/ports/memory-store-directory.ts'
import { WriteBatch } from '../../../src/stored/ports/write-batch.ts'
import * as fc from 'fast-check'
import { AclTable } from '../../../src/acl/acl-table.ts'
import { OutcomeTable } from '../../../src/outcomes/outcome-table.ts'
import { SessionEnds } from '../../../src/sessions/session-ends.ts'
import { DigestSum } from '../../../src/store/node-digest.ts'
import { readNode } from '../../../src/stored/format/node-record.ts'
import { addCount, emptyStoredCounts, StoredHead } from '../../../src/stored/format/stored-head.ts'

const ids = [1n, 0xfe00_0000_0000_0002n, 3n] as SessionId[]

function open(store?: KeyValueStore, extendedTypesEnabled = true) {
  const state = {
    acls: new AclTable(),
    timeoutMsBySession: new Map<SessionId, number>(),
    sessionEnds: new SessionEnds(),
    closedOwners: new Set<SessionId>(),
    digest: new DigestSum(),
    extendedTypesEnabled,
    lastZxid: 0,
    exactZxid: 0,
  }
  const counts = emptyStoredCounts()
  const outcomes = new OutcomeTable()
  const head = new StoredHead(state, counts, outcomes)
  if (store !== undefined) head.load(store)
  return { state, counts, outcomes, head }
}

type Opened = ReturnType<typeof open>

function picture({ state, counts, outcomes }: Opened): unknown {
  const entries = new JuteWriter()
  for (const id of ids) outcomes.writeSession(entries, id)
  return {
    ...state,
    counts,
    sessionEnds: [...state.sessionEnds],
    acls: new Map(Array.from(counts.nodesByAcl.keys(), (id) => [id, state.acls.get(id)])),
    outcomes: [entries.copy(), outcomes.floor],
  }
}

const changes: Record<string, (opened: Opened, id: SessionId) => void> = {
  open: ({ state }, id) => state.timeoutMsBySession.set(id, state.lastZxid),
  close({ state, counts }, id) {
    state.timeoutMsBySession.delete(id)
    state.sessionEnds.record(id, state.lastZxid % 2)
    if (counts.ephemeralsBySession.has(id)) state.closedOwners.add(id)
  },
  own: ({ counts }, id) => addCount(counts.ephemeralsBySession, id, 1),
  disown({ state, counts }, id) {
    counts.ephemeralsBySession.delete(id)
    state.closedOwners.delete(id)
  },
  useAcl({ state, counts }, id) {
    const aclId = state.acls.intern([{ perms: 1, id: { scheme: 'digest', id: `${id}:x` } }])
    state.acls.addReference(aclId)
    addCount(counts.nodesByAcl, aclId, 1)
  },
  releaseAcl({ state, counts }) {
    const [aclId] = counts.nodesByAcl.keys()
    if (aclId === undefined) return
    state.acls.release(aclId)
    addCount(counts.nodesByAcl, aclId, -1)
  },
  write({ state, outcomes }, id) {
    const body = new JuteWriter()
    body.writeLong(state.lastZxid)
    const moment = {
      sessionHigh: sessionIdHigh(id),
      sessionLow: sessionIdLow(id),
      cxid: state.lastZxid,
      zxid: state.lastZxid,
      timeMs: 0,
    }
    outcomes.record(moment, { err: 0, body, start: 0 })
  },
  /** Long enough for every outcome to expire. */
  wait({ state, outcomes }) {
    for (let second = 1; second < 700; second++) {
      const moment = {
        sessionHigh: 0,
        sessionLow: 0,
        cxid: 0,
        zxid: ++state.lastZxid,
        timeMs: 1_000 * second,
      }
      outcomes.record(moment, { err: 0, body: new JuteWriter(8), start: 0 })
    }
  },
}

test('after any changes and restarts, the store holds the state of its last batch', () => {
  const change = fc.tuple(fc.constantFrom(...Object.keys(changes)), fc.constantFrom(...ids))
  const rounds = fc.array(fc.tuple(fc.array(change, { maxLength: 8 }), fc.boolean()))
  const property = fc.property(rounds, (all) => {
    const store = new MemoryStoreDirectory().create()
    let live = open()
    for (const [round, restarts] of all) {
      for (const [name, id] of round) {
        live.state.digest.add(++live.state.lastZxid)
        changes[name](live, id)
      }
      const batch = new WriteBatch()
      live.head.write(batch)
      store.write(batch, { isDurable: true }, assert.ifError)
      const reopened = open(store)
      assert.deepEqual(picture(reopened), picture(live))
      if (restarts) live = reopened
      const idle = new WriteBatch()
      live.head.write(idle)
      assert.equal(idle.keys.length, 1)
    }
  })
  fc.assert(property, { seed: 25, numRuns: 60 })
})

test('owners that look like a TTL, and unknown ACLs, are loaded as in memory', () => {
  const store = new MemoryStoreDirectory().create()
  const builder = new StoreBuilder(store, { extendedTypesEnabled: true })
  const high = 0xff00_0000 | 0
  const owners = { '/live': 0x1000_0005, '/ended': 0x1000_0004, '/ttl': 60_000 }
  const session = (path: keyof typeof owners): SessionId => sessionIdOf(high, owners[path])
  builder.addSession(session('/live'), 4_000)
  builder.addNode(new Uint8Array(60), 0, 0, -1, -1, -1, 0)
  for (const [path, low] of Object.entries(owners)) {
    const bytes = Buffer.concat([Buffer.alloc(60), Buffer.from(path)])
    bytes.writeInt32BE(high, 44)
    bytes.writeInt32BE(low, 48)
    builder.addNode(bytes, 60, bytes.length, -1, -1, 7, 0)
  }
  builder.finish(9)
  builder.drain(assert.ifError)
  const flags = Object.keys(owners).map((path) => readNode(store, utf8Encode(path))!.isEphemeral)
  assert.deepEqual(flags, [true, true, false])
  const { state, counts } = open(store)
  assert.deepEqual([counts.ttlCount, counts.ephemeralsBySession.size], [1, 2])
  assert.deepEqual([...state.closedOwners], [session('/ended')])
  assert.deepEqual(state.acls.lostIds, [7])
  const plain = open(store, false).counts
  assert.deepEqual([plain.ttlCount, plain.ephemeralsBySession.get(session('/ttl'))], [0, 1])
})
