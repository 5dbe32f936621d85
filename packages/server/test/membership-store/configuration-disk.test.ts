import assert from 'node:assert/strict'
import { chmodSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { rethrow } from '@quorate/log/disk/steps'
import { blockingConfigurationDisk as disk } from '../../src/membership-store/configuration-disk.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const root = temporaryDirectory()

function textOf(path: string): string | undefined {
  const bytes = disk.read(path)
  return bytes && Buffer.from(bytes).toString()
}

describe('the configuration on disk', () => {
  it('reads what was written, and nothing where there is nothing', () => {
    const path = join(root, 'one')
    assert.equal(textOf(path), undefined)
    disk.replace(path, Buffer.from('1'), rethrow)
    disk.replace(path, Buffer.from('22'), rethrow)
    assert.equal(textOf(path), '22')
    disk.remove(path, rethrow)
    disk.remove(path, rethrow)
    assert.equal(textOf(path), undefined)
    assert.deepEqual(readdirSync(root), [])
  })

  it('gives the new file the permissions of the old one', () => {
    const path = join(root, 'secret')
    for (const mode of [0o600, 0o644]) {
      writeFileSync(path, '')
      chmodSync(path, mode)
      // A crash leaves the temporary file behind.
      writeFileSync(`${path}.tmp`, '')
      disk.replace(path, Buffer.from('x'), rethrow)
      assert.equal(statSync(path).mode & 0o777, mode)
    }
    const umask = process.umask(0o077)
    try {
      disk.replace(path, Buffer.from('y'), rethrow)
      assert.equal(statSync(path).mode & 0o777, 0o644)
    } finally {
      process.umask(umask)
    }
    disk.remove(path, rethrow)
  })

  it('gives a backup the permissions of its original', () => {
    const path = join(root, 'zoo.cfg')
    writeFileSync(path, 'ssl.keyStore.password=secret', { mode: 0o600 })
    disk.replace(`${path}.bak`, disk.read(path)!, rethrow)
    assert.equal(statSync(`${path}.bak`).mode & 0o777, 0o600)
  })

  it('overwrites the temporary file of an interrupted write', () => {
    const path = join(root, 'two')
    writeFileSync(`${path}.tmp`, 'much longer than the new one')
    disk.replace(path, Buffer.from('x'), rethrow)
    assert.equal(textOf(path), 'x')
    disk.remove(path, rethrow)
  })

  it('passes on a failure to read', () => {
    assert.throws(() => disk.read(root), { code: 'EISDIR' })
  })
})
