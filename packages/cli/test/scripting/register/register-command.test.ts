/** `register` in this process. `interop/services/register.test.ts` covers signals, outages and Curator. */
import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { serviceDiscovery } from '@quorate/recipes'
import { startServer } from '@quorate/testkit'
import { until } from '../../../../../harness/wait.ts'
import { quorate } from '../../../src/commands.ts'
import { jsonLines, runTool, type ToolRun } from '../../tool-run.ts'

const server = await startServer()
const zk = await server.client()
after(() => server.close())

function run(line: string): Promise<ToolRun> {
  return runTool(quorate, ['register', '--server', server.connectString, ...line.split(' ')])
}

async function statesOf(path: string): Promise<string> {
  const rows = jsonLines((await run(`${path} --list --json`)).output)
  return rows.map(({ id, state }) => `${String(id)} ${String(state)}`).join()
}

describe('register --disable and --enable', { timeout: 120_000 }, () => {
  it("outlast a Node program's updates, new sessions and restarts", async () => {
    const owner = await server.client({ onExpired: 'renew' })
    const discovery = serviceDiscovery(owner, '/a')
    await using _ = await serviceDiscovery(zk, '/a').register({ name: 'web', id: 'y' })
    const first = await discovery.register({ name: 'web', id: 'x' })
    assert.equal((await run('/a/web --disable x')).output, '/a/web/x is disabled.\n')
    await first.update({ port: 81, enabled: true })
    assert.equal(await statesOf('/a/web'), 'x disabled,y listed')
    await server.expire(owner)
    await until(async () => (await zk.exists('/a/web/x')) !== null)
    assert.equal(await statesOf('/a/web'), 'x disabled,y listed')
    await first.close()
    assert.equal(await statesOf('/a/web'), 'y listed,x disabled')
    await using second = await discovery.register({ name: 'web', id: 'x' })
    assert.equal(await statesOf('/a/web'), 'x disabled,y listed')
    await second.update({ port: 82 })
    const [row] = jsonLines((await run('/a/web --enable x --json')).output)
    assert.deepEqual(row, { path: '/a/web', id: 'x', state: 'listed', address: null, port: 82 })
    assert.equal(await zk.get('/a/web'), '')
  })

  it('leave an instance disabled that its program has disabled', async () => {
    await using _ = await serviceDiscovery(zk, '/b').register({
      name: 'web',
      id: 'x',
      enabled: false,
    })
    assert.equal((await run('/b/web --disable x')).code, 0)
    const { code, notices } = await run('/b/web --enable x --timeout 2s')
    assert.equal(code, 124)
    assert.match(notices.join(), /still disabled.*Its program.*INSTANCE_UNCHANGED/)
  })

  it('refuse an unknown ID, unless --force is given', async () => {
    const discovery = serviceDiscovery(zk, '/c')
    await using _ = await discovery.register({ name: 'web', id: 'x' })
    for (const line of ['/c/web --disable y', '/c/web --enable y', '/c/none --list'])
      assert.equal((await run(line)).code, 101)
    assert.equal((await run('/c/web --disable y --force')).code, 0)
    await discovery.register({ name: 'web', id: 'y' })
    assert.equal(await statesOf('/c/web'), 'x listed,y disabled')
  })

  it('do not overwrite another value of the service', async () => {
    await zk.create('/d', 'notes')
    await zk.create('/d/x', 'broken')
    const { code, notices } = await run('/d --disable x')
    assert.equal(code, 1)
    assert.match(notices.join(), /must be empty/)
    assert.equal(await zk.get('/d'), 'notes')
    assert.equal(await statesOf('/d'), 'x invalid')
  })

  it('drop the oldest marks that have no instance', async () => {
    await using _ = await serviceDiscovery(zk, '/e').register({ name: 'web', id: 'x' })
    const gone = Array.from({ length: 1_001 }, (_item, index) => `gone${index}`)
    await zk.set('/e/web', JSON.stringify({ version: 1, disabled: ['x', ...gone] }))
    await run('/e/web --disable y --force')
    const disabled = ['x', ...gone.slice(1), 'y']
    assert.deepEqual(JSON.parse(await zk.get('/e/web')), { version: 1, disabled })
  })
})

describe('register', () => {
  for (const [line, message] of [
    ['/web', /--port/],
    ['/ --port 80', /path of a service/],
    ['/web --port 80 true', /Put -- before/],
    ['/web --port 80 --id a/b', /without a slash/],
    ['/web --port 80 --address host:80', /without a port/],
    ['/web --port 80 --payload {', /expected JSON/],
    ['/web --port 80 --payload [9007199254740993]', /too large/],
    ['/web --port 80 --check ftp://me:secret@127.0.0.1', /expected a URL/],
    ['/web --port 80 --check http://me:secret%@127.0.0.1', /expected a URL/],
    ['/web --port 80 --check tcp://127.0.0.1', /expected a URL/],
    ['/web --port 80 --check-timeout 1s', /needs --check/],
    ['/web --port 80 --acl world:anyone:cdr', /must grant/],
    ['/web --port 80 --disable x', /takes no --port/],
    ['/web --list --enable x', /only one/],
  ] as const)
    it(`refuses ${line}`, async () => {
      const { code, notices } = await run(line)
      assert.equal(code, 2)
      assert.match(notices.join(), message)
      assert.doesNotMatch(notices.join(), /secret/)
    })

  it('lists nothing if the command does not exist', async () => {
    assert.equal((await run('/missing/web --port 80 -- no-such-program')).code, 127)
    assert.equal(await zk.exists('/missing'), null)
  })
})
