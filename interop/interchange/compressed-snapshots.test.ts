/** Apache ZooKeeper loads the compressed snapshots that Quorate writes. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as elapsed } from 'node:timers/promises'
import { digestId } from '@quorate/protocol'
import { startApache } from '../../harness/apache-server.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { writeSampleTree } from './sample-tree.ts'
import { dumpTree } from './tree-dump.ts'

const superUser = 'super:secret'

for (const method of ['gz', 'snappy'])
  test(`Apache loads a ${method} snapshot written by Quorate`, { timeout: 120_000 }, async (t) => {
    const dataDirectory = mkdtempSync(join(tmpdir(), 'interop-compressed-'))
    const folder = join(dataDirectory, 'version-2')
    const options = {
      dataDirectory,
      configuration: ['tickTime=2000', 'snapCount=100'],
      properties: {
        'zookeeper.extendedTypesEnabled': 'true',
        'zookeeper.snapshot.compression.method': method,
        'zookeeper.DigestAuthenticationProvider.superDigest': digestId(superUser),
        'znode.container.checkIntervalMs': '86400000',
      },
    }
    const servers = [await startQuorate(options)]
    t.after(async () => {
      for (const server of servers) await server.dispose()
      rmSync(dataDirectory, { recursive: true })
    })
    const owner = await RawSession.open(servers[0]!.port, { timeOut: 40_000 })
    await writeSampleTree(owner, '/sample')
    owner.abandon()
    const written = await dumpTree(servers[0]!.port, superUser)
    const isCompressed = (name: string): boolean => name.endsWith(`.${method}`)
    while (!readdirSync(folder).some(isCompressed)) await elapsed(20, null, { signal: t.signal })
    await servers[0]!.stop()
    // Without the first, uncompressed snapshot Apache cannot fall back to replaying the whole log.
    rmSync(join(folder, 'snapshot.0'))

    servers.push(await startApache(options))
    assert.deepEqual(await dumpTree(servers[1]!.port, superUser), written)
  })
