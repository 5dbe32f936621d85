/** Checks which directory entries are durable after a start. */
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, join } from 'node:path'
import { afterEach, describe, it, mock } from 'node:test'
import { rethrow } from '@quorate/log/disk/steps'
import { recover } from '@quorate/log/recovery/recovery'
import { lockDirectories } from '../../src/storage/data-lock.ts'
import { syncNames } from '../../src/disk/durable-directory.ts'
import { NodeDisk } from '../../src/disk/node-disk.ts'
import { runScript, temporaryDirectory } from '../server-fixture.ts'

const directory = temporaryDirectory()
afterEach(() => {
  mock.restoreAll()
  syncBuiltinESMExports()
})

/** Watches every sync; an entry is durable when its parent was synced while the entry was there. */
function watchSyncs(paths: readonly string[]): { readonly durable: Set<string> } {
  const durable = new Set<string>()
  const sync = fs.fsyncSync
  mock.method(fs, 'fsyncSync', (descriptor: number) => {
    sync(descriptor)
    const { ino } = fs.fstatSync(descriptor)
    for (const path of paths) {
      if (fs.existsSync(path) && fs.statSync(dirname(path)).ino === ino) durable.add(path)
    }
  })
  syncBuiltinESMExports()
  return { durable }
}

const target = {
  newLoader(): never {
    throw new Error('a fresh directory has no snapshot')
  },
  replay() {},
}

describe('the directories of a fresh server', () => {
  it('fail at once where no directory can be created', () => {
    const { href } = new URL('../../src/disk/durable-directory.ts', import.meta.url)
    const program = `import { makeDurableDirectory } from '${href}'; makeDurableDirectory('/proc/none/data')`

    // A separate process, because an endless synchronous loop cannot be interrupted.
    const { status, stderr } = runScript(program)
    assert.equal(status, 1)
    assert.match(stderr, /Error: E[A-Z]+: .*mkdir '\/proc/)
  })

  it('are durable, with their new parents, before anything is written', () => {
    const dataDir = join(directory, 'made/data')
    const dataLogDir = join(directory, 'made/too/log')
    const made = ['made', 'made/data', 'made/data/version-2', 'made/too', 'made/too/log']
    made.push('made/too/log/version-2')
    const paths = made.map((name) => join(directory, name))
    const { durable } = watchSyncs(paths)
    const lock = lockDirectories({ dataDir, dataLogDir, createsDataDir: true })
    const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
    recover({ disk, dataDirectory: dataDir, logDirectory: dataLogDir, target }, (error) =>
      assert.equal(error, undefined),
    )
    lock.release()
    assert.deepEqual([...durable].toSorted(), paths.toSorted())
  })

  it('are made durable again when an earlier process may have been killed before it did so', () => {
    const path = join(directory, 'left/version-2')
    fs.mkdirSync(path, { recursive: true })
    const { durable } = watchSyncs([path])
    const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
    recover({ disk, dataDirectory: dirname(path), logDirectory: dirname(path), target }, rethrow)
    assert.deepEqual([...durable], [path])
  })

  it('are made durable with their ancestors when somebody else has created them', () => {
    const paths = ['given', 'given/data'].map((name) => join(directory, name))
    fs.mkdirSync(paths[1], { recursive: true })
    const { durable } = watchSyncs(paths)
    lockDirectories({ dataDir: paths[1], dataLogDir: paths[1], createsDataDir: true }).release()
    assert.deepEqual([...durable].toSorted(), paths)
  })

  it('work on a file system without directory fsync, but not when an fsync fails', () => {
    const path = join(directory, 'shared')
    let code = 'EINVAL'
    mock.method(fs, 'fsyncSync', () => {
      throw Object.assign(new Error(code), { code })
    })
    syncBuiltinESMExports()
    new NodeDisk({ chooseSyncMode: () => 'blocking' }).makeDirectory(path)
    code = 'EIO'
    assert.throws(() => syncNames(path, 'blocking', rethrow), { code })
  })
})
