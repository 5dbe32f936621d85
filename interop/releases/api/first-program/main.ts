/** A user's program for Quorate 0.1.0, which runs on the built packages. Never adapt it to a later release. */
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { startServer } from '@quorate/testkit'
import { freePort } from '../../../../harness/ports.ts'
import { clientParts } from './client-parts.ts'
import { recipeParts } from './recipe-parts.ts'
import { testkitParts } from './testkit-parts.ts'

const settings = { 'znode.container.checkIntervalMs': 100 }
const server = await startServer({ port: await freePort(), settings })
for (const [name, part] of Object.entries({ ...clientParts, ...recipeParts, ...testkitParts }))
  await test(name, { timeout: 60_000 }, async () => {
    const zk = new ZooKeeper(server.connectString)
    await using other = await server.client()
    try {
      await part({ server, zk, other })
    } finally {
      await zk.close()
    }
  })
await server.close()
