import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { withSizes } from '@quorate/log/directory/inventory'
import { DataDirectory, type DirectoryPort } from '../../src/directory/data-directory.ts'
import { runTask } from '../../src/directory/disk-task.ts'
import { makeRoom } from '../../src/directory/make-room.ts'
import { DiskLedger } from '../../src/persistence/disk-ledger.ts'
import { ledgerOptions } from '../persistence/disk-ledger-fixture.ts'

/** Two replicas with four snapshots each. The second has a file for an undo. Each file has 10 bytes. */
function freed(
  bytes: number,
  verify = (_path: string, _disk: MemoryDisk): boolean | Error => true,
  unloadable?: ConstructorParameters<typeof DataDirectory>[1],
) {
  const disk = new MemoryDisk()
  const content = Buffer.from('.....\0\0\0\u0001/')
  const codes = new Set<string>()
  disk.install('/b/undo-1/snapshot.0', content)
  const replicas = ['/a', '/b'].map((dataDir) => {
    for (const zxid of [1, 2, 3, 4]) disk.install(`${dataDir}/version-2/snapshot.${zxid}`, content)
    const port: DirectoryPort = {
      disk,
      config: {
        dataDir,
        dataLogDir: dataDir,
        snapRetainCount: 4,
        purgeIntervalMs: 1,
        purgeSizeBytes: 1,
      },
      isStored: false,
      hasOneVolume: true,
      wallMs: 0,
      monotonicMs: 0,
      report: ({ code }) => void codes.add(code),
      measure: (files, done) => done(undefined, withSizes(disk, files)),
      verify({ path }, done) {
        const result = verify(path, disk)
        if (result instanceof Error) done(result)
        else done(undefined, result)
      },
      removeFolder: () => assert.fail('there is no store'),
    }
    return { directory: new DataDirectory(port, unloadable), data: 'sound' as const }
  })
  const before = disk.paths
  let isEnough: boolean | Error | undefined
  runTask(makeRoom(replicas, [{ volume: 'data', bytes }]), (error, it) => (isEnough = error ?? it))
  const gone = before.filter((path) => !disk.has(path)).map((path) => `${path[1]}${path.at(-1)}`)
  return [isEnough, gone.join(' '), codes.has('PURGE_FAILED')]
}

test('the least valuable file of any replica goes first, and no more than is needed', () => {
  assert.deepEqual(freed(10), [true, 'b0', false])
  assert.deepEqual(freed(11), [true, 'b0 a1', false])
})

test('replicas give up files only if they can end the shortage together', () => {
  assert.deepEqual(freed(50), [true, 'b0 a1 a2 b1 b2', false])
  assert.deepEqual(freed(51), [false, '', false])
})

test('no snapshot goes for one that is damaged, or cannot be read', () => {
  assert.deepEqual(
    freed(20, (path) => path.startsWith('/b')),
    [true, 'b0 b1', false],
  )
  assert.deepEqual(
    freed(20, () => new Error('EMFILE')),
    [false, 'b0', true],
  )
})

for (const change of ['replaced', 'allReplaced'] as const)
  test(`a failed verification does not count against a file that took the name meanwhile (${change})`, () => {
    const { unloadable } = new DiskLedger(ledgerOptions(new MemoryDisk())).upkeep
    const verified: string[] = []
    const verify = (path: string): boolean => {
      if (verified.push(path) > 1) return true
      unloadable[change](path)
      return false
    }
    assert.deepEqual(freed(20, verify, unloadable), [true, 'b0 a1', false])
    assert.deepEqual(verified, ['/a/version-2/snapshot.2', '/a/version-2/snapshot.2'])
  })

test('a file that someone else has removed meanwhile is no failure', () => {
  const outcome = freed(20, (_, disk) => {
    disk.remove('/a/version-2/snapshot.1')
    return true
  })
  assert.deepEqual(outcome, [true, 'b0 a1', false])
})
