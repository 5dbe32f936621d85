/** Apache ZooKeeper loads the compressed snapshots that Quorate writes. */
import assert from 'node:assert/strict'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startApache } from '../../harness/apache-server.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { mixedProperties, superUser } from '../mixed/mixed-options.ts'
import { writeSampleTree } from './sample-tree.ts'
import { dumpTree } from './tree-dump.ts'

for (const method of ['gz', 'snappy'])
  test(`Apache loads a ${method} snapshot written by Quorate`, { timeout: 120_000 }, async () => {
    const dataDirectory = scratchDirectory('compressed')
    const folder = join(dataDirectory, 'version-2')
    const options = {
      dataDirectory,
      configuration: ['tickTime=2000', 'snapCount=100'],
      properties: { ...mixedProperties, 'zookeeper.snapshot.compression.method': method },
    }
    await using writer = await startQuorate(options)
    const owner = await RawSession.open(writer.port, { timeOut: 40_000 })
    await writeSampleTree(owner, '/sample')
    owner.abandon()
    const written = await dumpTree(writer.port, superUser)
    const isCompressed = (name: string): boolean => name.endsWith(`.${method}`)
    await until(() => readdirSync(folder).some(isCompressed))
    await writer.stop()
    // Without the first, uncompressed snapshot Apache cannot fall back to replaying the whole log.
    rmSync(join(folder, 'snapshot.0'))

    await using reader = await startApache(options)
    assert.deepEqual(await dumpTree(reader.port, superUser), written)
  })
