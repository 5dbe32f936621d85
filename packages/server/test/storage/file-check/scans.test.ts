import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { logName } from '@quorate/log/disk/data-directories'
import {
  frameLength,
  logHeaderLength,
  writeLogHeader,
  writeRecord,
} from '@quorate/log/txn-log/log-format'
import * as fc from 'fast-check'
import { CheckPacer } from '../../../src/storage/file-check/check-pacer.ts'
import { type LogRange, scanLog } from '../../../src/storage/file-check/log-scan.ts'
import { scanSnapshot } from '../../../src/storage/file-check/snapshot-scan.ts'
import { temporaryDirectory } from '../../server-fixture.ts'

const unpaced = new CheckPacer(async () => {}, 1)
const runs = { seed: Number(process.env['PROPERTY_SEED'] ?? 1), numRuns: 25 }
const epoch = 2 ** 32

function apacheFile(name: string): Buffer {
  return readFileSync(new URL(`../../../../log/test/fixtures/${name}`, import.meta.url))
}

function logOf(zxids: readonly number[], txnBytes = 40): Buffer {
  const span = frameLength + txnBytes
  const bytes = Buffer.alloc(logHeaderLength + zxids.length * span)
  writeLogHeader(bytes, 0)
  for (const [index, zxid] of zxids.entries()) {
    const txn = Buffer.alloc(txnBytes, 1)
    txn.writeBigInt64BE(BigInt(zxid), 12)
    writeRecord(bytes, logHeaderLength + index * span, txn)
  }
  return bytes
}

async function reasonIn(files: readonly Buffer[], range: Partial<LogRange>, pacer = unpaced) {
  const directory = temporaryDirectory()
  const logs = files.map((bytes, index) => {
    const zxid = index === 0 ? 1 : Number(bytes.readBigInt64BE(40))
    const path = `${directory}/${logName(zxid)}`
    writeFileSync(path, bytes)
    return { zxid, name: logName(zxid), path }
  })
  const defaults = { directory, logs, after: 0, upTo: 0, expectedZxids: [] }
  return (await scanLog({ ...defaults, ...range }, pacer))?.reason
}

for (const [name, compression] of [
  ['snapshot.a.from-3.9.6', 'none'],
  ['snapshot.100000002.from-3.8.0', 'none'],
  ['snapshot.0.gz', 'gz'],
  ['snapshot.0.snappy', 'snappy'],
] as const)
  test(`Apache ZooKeeper's ${name} passes, unless it is changed or truncated`, async () => {
    const bytes = apacheFile(name)
    const path = `${temporaryDirectory()}/${name}`
    const scan = (contents: Uint8Array) => {
      writeFileSync(path, contents)
      return scanSnapshot({ path, compression }, unpaced)
    }
    assert.equal(await scan(bytes), undefined)
    assert.ok(await scan(Buffer.alloc(0)))
    const property = fc.asyncProperty(
      fc.integer({ min: 16, max: bytes.length - 80 }),
      async (at) => {
        assert.ok(await scan(Buffer.from(bytes).fill(0xa5, at, at + 4)))
        assert.ok(await scan(bytes.subarray(0, at)))
      },
    )
    await fc.assert(property, runs)
  })

test('any flipped bit or lost end of a durable record is found', async () => {
  const sizes = fc.integer({ min: 32, max: 300_000 })
  const property = fc.asyncProperty(sizes, fc.nat(), fc.nat(7), async (size, place, bit) => {
    const bytes = logOf([1, 2, 3], size)
    const at = logHeaderLength + (place % (bytes.length - logHeaderLength))
    assert.equal(await reasonIn([bytes], { upTo: 3 }), undefined)
    assert.ok(await reasonIn([bytes.subarray(0, at)], { upTo: 3 }))
    bytes[at] ^= 1 << bit
    assert.ok(await reasonIn([bytes], { upTo: 3 }))
  })
  await fc.assert(property, runs)
})

test('padding, repeated records and a write in flight are not damage', async () => {
  assert.equal(await reasonIn([apacheFile('log.1.from-3.9.6')], { upTo: 10 }), undefined)
  const padded = Buffer.concat([logOf([1, 2, 1, 2, 3]), Buffer.alloc(600_000)])
  assert.equal(await reasonIn([padded, logOf([3, 4, 5]).subarray(0, -9)], { upTo: 4 }), undefined)
  const overlapping = [logOf([1, 2, 3, 4, 5]), logOf([3, 4, 2])]
  assert.equal(await reasonIn(overlapping, { after: 2, upTo: 5 }), undefined)
})

test('a gap is found between files, and at the end of an epoch', async () => {
  assert.match((await reasonIn([logOf([1]), logOf([3])], { upTo: 3 }))!, /after zxid 0x1$/)
  const files = [logOf([1, 2]), logOf([epoch + 1])]
  const upTo = epoch + 1
  assert.equal(await reasonIn(files, { upTo, expectedZxids: [2] }), undefined)
  assert.match((await reasonIn(files, { upTo, expectedZxids: [3] }))!, /after zxid 0x2$/)
})

test('the replicas of a server read at most 8 MB per second together', async () => {
  let pausedMs = 0
  const pacer = new CheckPacer(async (delayMs) => void (pausedMs += delayMs), 16)
  await reasonIn([logOf([1], 2_200_000)], { upTo: 1 }, pacer)
  assert.ok(pausedMs >= 3_000)
})
