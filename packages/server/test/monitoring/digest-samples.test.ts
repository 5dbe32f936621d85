import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { DigestSamples, ObservedLedger } from '../../src/monitoring/digest-samples.ts'

function txn(digest: bigint): Uint8Array {
  const bytes = Buffer.alloc(40)
  bytes.writeBigInt64BE(digest, 32)
  return bytes.subarray(0)
}

describe('DigestSamples', () => {
  it('keeps the last 8 bytes of every 128th transaction', () => {
    const samples = new DigestSamples()
    for (let zxid = 1; zxid <= 300; zxid++) samples.record(zxid, txn(BigInt(-zxid)), 0, 40)
    assert.deepEqual(
      [...samples.entries()],
      [
        [128, -128n],
        [256, -256n],
      ],
    )
  })

  it('lists a zxid once if a load replays it again, and needs no copy of the log', () => {
    const digests = new DigestSamples()
    const observer = new ObservedLedger({ digests, ensemble: { appended() {} } })
    for (const zxid of [128, 256, 384]) observer.applied(zxid, txn(1n), 0, 40)
    observer.replaying(256, txn(2n), 0, 40)
    assert.equal(digests.entries().join(' '), '128,1 256,2')
    assert.ok(observer.ignoresReplay)
  })

  it('forgets the oldest', () => {
    const samples = new DigestSamples()
    for (let i = 1; i <= 1_030; i++) samples.record(i * 128, txn(1n), 0, 40)
    const zxids = [...samples.entries()].map(([zxid]) => zxid)
    assert.equal(zxids.length, 1_024)
    assert.equal(zxids[0], 7 * 128)
  })
})
