import assert from 'node:assert/strict'
import blockingFs, { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { canWrite, spaceIn, thisMachine } from '../src/machine.ts'
import { exposeMocks } from './server-fixture.ts'

type Stats = Record<'bavail' | 'bsize' | 'files' | 'ffree', number> & {
  blocks?: number
  frsize?: number
  bfree?: number
  type?: number
}

async function freeBytesOf(t: TestContext, stats: Stats): Promise<number> {
  // A mock of a mock would outlive the test.
  t.mock.restoreAll()
  t.mock.method(fs, 'statfs', async () => stats)
  exposeMocks(t)
  return await thisMachine.freeBytes('/data')
}

it('a disk without free inodes has no free space', async (t) => {
  const stats = { bavail: 1_000, bsize: 4_096, files: 100 }
  assert.equal(await freeBytesOf(t, { ...stats, ffree: 1 }), 4_096_000)
  assert.equal(await freeBytesOf(t, { ...stats, ffree: 0 }), 0)
})

it('blocks have the size of a fragment, not that of a preferred write', async (t) => {
  const stats = { bavail: 1_000, bsize: 1_048_576, frsize: 4_096, files: 0, ffree: 0 }
  assert.equal(await freeBytesOf(t, stats), 4_096_000)
})

it('only root may hope for the reserved blocks', async (t) => {
  for (const [user, reservedBytes] of [
    [0, 5_120],
    [1_000, 0],
  ]) {
    await freeBytesOf(t, { bavail: 0, type: 0xef53, bfree: 4_106, bsize: 512, files: 0, ffree: 0 })
    t.mock.method(process as Required<typeof process>, 'geteuid', () => user)
    t.mock.method(blockingFs, 'statSync', () => ({ uid: 0 }))
    exposeMocks(t)
    assert.equal((await spaceIn(thisMachine, '/data')).reservedBytes, reservedBytes)
  }
})

it('a disk that reports no inode count has free space', async (t) => {
  assert.equal(await freeBytesOf(t, { bavail: 1_000, bsize: 4_096, files: 0, ffree: 0 }), 4_096_000)
})

it('a file system that reports no size is not taken to be full', async (t) => {
  assert.equal(
    await freeBytesOf(t, { blocks: 0, bavail: 0, bsize: 512, files: 0, ffree: 0 }),
    Infinity,
  )
})

it('canWrite reports whether a file can be written, and leaves none behind', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-probe-'))
  context.after(() => rmSync(directory, { recursive: true }))
  assert.equal(await canWrite(directory, 1_048_576), true)
  assert.equal(await canWrite(join(directory, 'missing'), 1_048_576), false)
  assert.deepEqual(readdirSync(directory), [])
})
