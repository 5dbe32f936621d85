import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { parseManifest } from '../../src/backup/stored-backups.ts'

const zxids = { starts: { 0: 3 }, ends: { 0: 9, 1: 2 } }
const taken = { history: 'h', serverId: 1, isPartitioned: true, zxid: 3, bytes: 99 }
const manifest = { format: 1, ...taken, fromMs: 10, untilMs: 20, ...zxids }

it('accepts a changed manifest only if a restore can use each field', () => {
  assert.deepEqual(parseManifest(JSON.stringify(manifest)), manifest)
  assert.equal(parseManifest(JSON.stringify(manifest).slice(0, -1)), undefined)
  const keys = fc.constantFrom(...Object.keys(manifest))
  const isUsable = fc.property(keys, fc.jsonValue(), (key, value) => {
    const found = parseManifest(JSON.stringify({ ...manifest, [key]: value }))
    if (found === undefined) return
    assert.equal(found.format, 1)
    assert.ok([found.zxid, found.starts[0], found.ends[0]].every(Number.isSafeInteger))
    assert.ok([found.fromMs, found.untilMs].every((each) => new Date(each).getTime() === each))
  })
  fc.assert(isUsable, { seed: 1, numRuns: 300 })
})
