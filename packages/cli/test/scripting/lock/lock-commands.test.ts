/** `lock` and `elect` in this process. `interop/client/scripts.test.ts` covers signals, descriptors and kazoo. */
import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { ZooKeeperError } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { startServer } from '@quorate/testkit'
import { until } from '../../../../../harness/wait.ts'
import { quorate } from '../../../src/commands.ts'
import { runTool, type ToolRun } from '../../tool-run.ts'

const server = await startServer({ settings: { maxSessionTimeout: '20000' } })
const zk = await server.client()
after(() => server.close())

function run(line: string): Promise<ToolRun> {
  const [name, ...args] = line.split(' ')
  return runTool(quorate, [name, '--server', server.connectString, ...args])
}

describe('lock and elect', { timeout: 60_000 }, () => {
  it('keep waiting after temporary failures, but not after a denial', async (context) => {
    const codes = ['ConnectionLoss', 'SessionExpired', 'NotReadOnly', 'NoAuth'] as const
    let attempt = 0
    context.mock.method(Mutex.prototype, 'acquire', () =>
      Promise.reject(new ZooKeeperError(codes[attempt++])),
    )
    assert.equal((await run('elect /standby -- true')).code, 102)
  })

  it('stop retrying when --wait has passed', async (context) => {
    const error = new ZooKeeperError('NotReadOnly')
    context.mock.method(Mutex.prototype, 'acquire', () => Promise.reject(error))
    assert.equal((await run('lock /standby --wait 20ms -- true')).code, 124)
  })

  it('warn when the server shortens --session-timeout', async () => {
    const { notices } = await run('lock /short --session-timeout 5m -- true')
    assert.match(notices.join(), /from 300000 ms to 20000 ms.*maxSessionTimeout/)
    assert.deepEqual((await run('lock /short -- true')).notices, [])
  })

  it('give --acl to the path and to their node', async () => {
    const line = 'elect /private/a --layout kazoo --acl ip:127.0.0.1:cdr -- true'
    assert.deepEqual(await run(line), { code: 0, output: '', notices: [] })
    const held = await new Mutex(zk, '/private/a').acquire()
    const waiter = run(line)
    await until(async () => (await zk.children('/private/a')).length === 2)
    for (const path of await zk.subtree('/private'))
      if (path !== held.path) assert.equal((await zk.getAcl(path)).acl[0].id.scheme, 'ip')
    await held.release()
    assert.equal((await waiter).code, 0)
  })

  it('warn when --acl cannot protect a lock below an open path', async () => {
    await zk.create('/open', '')
    const { notices } = await run('lock /open --acl ip:127.0.0.1:cdr -- true')
    assert.match(notices.join(), /anyone can/)
  })

  it('refuse an ACL under which the lock cannot work', async () => {
    const { code, notices } = await run('lock /unusable --acl world:anyone:cr -- true')
    assert.equal(code, 2)
    assert.match(notices.join(), /must grant c, d and r/)
  })

  it("create a persistent path in kazoo's layout", async () => {
    await run('lock /kazoo --layout kazoo -- true')
    assert.deepEqual(await zk.nodeType('/kazoo'), { type: 'persistent' })
  })
})
