import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChunkWriter } from '../../src/change-journal/chunk-writer.ts'
import { DeletedTypes } from '../../src/change-journal/deleted-types.ts'
import { create, JournalServer, proposalOf, remove } from './journal-fixture.ts'

test('a chunk from an earlier release has types only for the deletions that this server recorded', (t) => {
  const earlier = new JournalServer({ chunkBytes: 2_000 })
  const server = new JournalServer()
  const bodies = [create('/a'), create('/b'), remove('/a'), remove('/b')]
  server.journal.keepsGaps = true
  server.commit(...bodies.slice(0, 3))
  t.mock.method(ChunkWriter.prototype, 'addNote', () => {})
  server.replace(
    bodies.map((body, at) => ({
      proposal: proposalOf(at + 1, body),
      position: earlier.commit(body),
      line: undefined,
    })),
  )
  server.fillFrom(earlier)
  const types = new DeletedTypes(server.journal.notesAt(4))
  assert.equal(types.of(1, { path: '/a', zxid: 3 }).type, 0)
  assert.equal(types.of(2, { path: '/b', zxid: 4 }).type, -1)
})
