/** Assertions fire, and are never mistaken for a failed disk or a damaged file. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '../src/disk/memory-disk.ts'
import { rethrow } from '../src/disk/steps.ts'
import { recover } from '../src/recovery/recovery.ts'
import { SnapshotWriter, writeSnapshot } from '../src/snapshot/snapshot-writer.ts'
import { TxnLog } from '../src/txn-log/txn-log-writer.ts'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import { Tree } from '@quorate/tree/tree'
import { createTxn, directory } from './log-builder.ts'

const violation = new InvariantError('injected')

function violate(): never {
  throw violation
}

function emptyTree(): Tree {
  return new Tree({ extendedTypesEnabled: false })
}

function systemTree(): Tree {
  const tree = emptyTree()
  tree.createSystemNodes()
  return tree
}

test('a sync cannot start while another one is in flight', () => {
  const disk = new MemoryDisk()
  disk.syncNames = () => {}
  const log = new TxnLog(disk, directory)
  log.append(1, createTxn(1))
  log.sync(rethrow)
  assert.throws(() => log.sync(() => {}), InvariantError)
})

test('a violation while a snapshot is written is thrown, and leaves no file', () => {
  const disk = new MemoryDisk()
  const image = Object.assign(systemTree().openImage(), { writeNext: violate })
  const writer = new SnapshotWriter(disk, directory, image)
  assert.throws(() => writer.step(() => {}), violation)
  assert.deepEqual(disk.list(directory), [])
})

test('a violation while a snapshot is loaded fails the recovery instead of skipping the snapshot', () => {
  const disk = new MemoryDisk()
  writeSnapshot(new SnapshotWriter(disk, '/data/version-2', systemTree().openImage()), rethrow)
  const target = {
    newLoader: () => Object.assign(emptyTree().loader(), { addNode: violate }),
    replay: () => {},
  }
  const errors: unknown[] = []
  recover({ disk, dataDirectory: '/data', logDirectory: '/data', target }, (error) =>
    errors.push(error),
  )
  assert.deepEqual(errors, [violation])
})
