import assert from 'node:assert/strict'
import { it } from 'node:test'
import { SeenZxids } from '../../src/session/seen-zxids.ts'

for (const [report, complete] of [
  ['answered', 9],
  ['notified', 8],
  ['reached', 0],
] as const)
  it(`the seen zxids never move back (${report})`, () => {
    const seen = new SeenZxids()
    for (const zxid of [9, 5]) seen[report](zxid)
    assert.deepEqual([seen.last, seen.complete], [9, complete])
  })
