/** The command of `npm start` under a simulation of Windows. See samples/windows.cjs for what is simulated. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

const directory = join(scratchDirectory('windows'), String.raw`C:\users\René Doe\new`)
const environment = {
  NODE_OPTIONS: `--require "${join(import.meta.dirname, 'samples/windows.cjs')}"`,
  JVMFLAGS: '-Dzookeeper.snapCount=20',
}

it('an ensemble serves, stops gracefully and keeps its data', { timeout: 180_000 }, async () => {
  mkdirSync(directory)
  for (const countBefore of [0, 60]) {
    await using ensemble = await quorate.start(['ensemble', '--size', '3'], {
      directory,
      environment,
    })
    const [, servers] = await ensemble.awaitOutput(/^connection string: (.*)\n/m)
    const [, url] = await ensemble.awaitOutput(/^console: (\S+)/m)
    assert.equal((await fetch(url!)).status, 200)
    await using zk = new ZooKeeper(servers!)
    await zk.createIfAbsent('/kept')
    assert.equal((await zk.exists('/kept'))?.numChildren, countBefore)
    for (let i = 0; i < 60; i++) await zk.create('/kept/', '', { sequential: true })
    await zk.close()
    ensemble.signal('SIGINT')
    assert.equal((await ensemble.exited).code, 0)
    assert.doesNotMatch(ensemble.output, /restarting|killing/)
  }
  for (const id of [1, 2, 3]) {
    const folder = join(directory, `quorate-data/server${id}`)
    assert.ok(existsSync(join(folder, 'data/version-2')))
    const log = readFileSync(join(folder, 'server.log'), 'utf8')
    assert.doesNotMatch(log, /EPERM/)
    assert.equal(log.match(/"SERVER_STOPPING"/g)?.length, 2, log)
  }
})
