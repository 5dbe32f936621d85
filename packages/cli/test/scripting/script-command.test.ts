/** The commands for scripts, in this process, on a partitioned server. `interop/client/scripts.test.ts` covers streams and signals. */
import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { ZooKeeper, ZooKeeperError } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { startServer } from '@quorate/testkit'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { until } from '../../../../harness/wait.ts'
import { quorate } from '../../src/commands.ts'
import { jsonLines, runTool, type ToolRun } from '../tool-run.ts'

/** Without a history, `watch` works as it does against Apache ZooKeeper. */
const settings = {
  'quorate.partitions': '/units/*',
  'quorate.partitions.groups': '2',
  'quorate.history.maxSizeMb': '0',
}
const server = await startServer({ settings })
const zk = await server.client()
await zk.create('/units', '')
after(() => server.close())

/** @param line words without spaces; further arguments follow them */
function run(line: string, ...rest: string[]): Promise<ToolRun> {
  const [name, ...args] = line.split(' ')
  return runTool(quorate, [name, '--server', server.connectString, ...args, ...rest])
}

async function printed(line: string, ...rest: string[]): Promise<string> {
  const { code, output, notices } = await run(line, ...rest)
  assert.deepEqual([code, notices], [0, []])
  return output
}

async function json(line: string) {
  return jsonLines(await printed(line, '--json'))[0]
}

describe('the commands for scripts', { timeout: 60_000 }, () => {
  it('create, list and delete a subtree that spans units', async () => {
    assert.equal(await printed('create /units/a/b/ x -p -s'), '/units/a/b/0000000000\n')
    await printed('set /units/c/d one --create')
    assert.equal(await printed('ls /units'), 'a\nc\n')
    assert.deepEqual(await json('ls /units -r'), {
      path: '/units',
      descendants: ['/units/a', '/units/a/b', '/units/a/b/0000000000', '/units/c', '/units/c/d'],
    })
    assert.equal((await run('delete /units -r --if-version 7')).code, 103)
    assert.equal(await zk.get('/units/c/d'), 'one')
    await printed('delete /units -r')
    assert.equal(await printed('create /units', ''), '/units\n')
  })

  it('suggest --create when set finds no node', async () => {
    const { notices } = await run('set /missing x')
    assert.match(notices.join(), /\/missing does not exist\. To create it, pass --create\..*NoNode/)
  })

  it('store the text of --value literally', async () => {
    await printed('create /literal --value -')
    assert.equal(await zk.get('/literal'), '-')
    for (const text of ['', '-', '--', '-h', '--help', '--json', '--value', '-v', '-a=b\nc']) {
      await printed('set --value', text, '--json', '--', '/literal')
      assert.equal(await zk.get('/literal'), text)
    }
    await printed('set /literal -- --value')
    assert.equal(await zk.get('/literal'), '--value')
  })

  it('give the nodes that set creates the ACL of --acl, and warn of an open one that exists', async () => {
    const args = '--create --acl ip:127.0.0.1:crw --acl ip:10.0.0.1:r'
    await printed(`set /own/key x ${args}`)
    await printed(`set /own/key y ${args}`)
    for (const path of ['/own', '/own/key']) assert.equal((await zk.getAcl(path)).acl.length, 2)
    await printed('set /open x --create')
    assert.match((await run(`set /open x ${args}`)).notices.join(), /anyone can read/)
  })

  it('create containers and TTL nodes', async () => {
    await printed('create /container x --container')
    await printed('create /ttl x --ttl 2h')
    assert.deepEqual(await zk.nodeType('/container'), { type: 'container' })
    assert.deepEqual(await zk.nodeType('/ttl'), { type: 'ttl', ttl: 7_200_000 })
  })

  it('print binary values and 64-bit numbers exactly', async () => {
    await zk.create('/binary', Uint8Array.of(0, 255), { codec: 'bytes', ephemeral: true })
    const { value, valueBase64, ephemeralOwner } = await json('get /binary')
    assert.deepEqual([value, valueBase64], [undefined, 'AP8='])
    assert.equal(BigInt(ephemeralOwner as string), zk.sessionId)
    assert.equal((await json('set /binary -1 -v 0'))['version'], 1)
    assert.equal((await json('get /binary'))['value'], '-1')
  })

  it('tell failures apart by their exit codes', async () => {
    await printed('create /secret x --acl world:anyone:c')
    await printed('create /parent/child x -p')
    for (const [line, code, message] of [
      ['stat /none', 101, /: \/none does not exist\. \(NoNode\)$/],
      ['create /none/child x', 101, /pass --parents/],
      ['elect /none --leader', 101, /has no leader/],
      ['get /secret', 102, /Permission denied on \/secret\./],
      ['watch /secret', 102, /NoAuth/],
      ['set /parent x -v 9', 103, /BadVersion/],
      ['create /parent x', 110, /already exists/],
      ['delete /parent', 111, /pass --recursive/],
      ['lock /lock -- /dev/null', 126, /Cannot execute/],
      ['lock /lock -- ./no-such-command', 127, /was not found/],
      ['history /parent', 1, /keeps no history/],
      ['history /parent -v 1', 2, /needs --restore/],
      ['get parent', 2, /does not start with \//],
      ['delete / -r', 2, /root cannot be deleted/],
      ['set /parent \uFFFD', 2, /not valid UTF-8/],
      ['create /acl x --acl world:anyone:rx', 2, /Invalid --acl/],
      ['create /acl/a x -p --acl world:anyone:r', 2, /must grant c/],
      ['set /acl/a x --create --acl world:anyone:r', 101, /must grant c/],
      ['set /parent x --acl world:anyone:r', 2, /needs --create/],
      ['set /parent x --value y', 2, /not both/],
      ['set /parent --value', 2, /needs a value/],
      ['lock /lock true', 2, /Put -- before the command/],
      ['lock /lock --', 2, /command after -- is empty/],
    ] as const) {
      const result = await run(line)
      assert.deepEqual([line, result.code, result.output], [line, code, ''])
      assert.match(result.notices.join('\n'), message)
    }
  })

  it('tell an unreachable server from a write whose reply was lost', async (context) => {
    const refusing = await TcpProxy.start(server.port, {
      forward: (client) => client.destroy(),
    })
    context.after(() => refusing.close())
    const { code, notices } = await run(`set /a x --timeout 20 --server ${refusing.address}`)
    assert.equal(code, 120)
    assert.match(
      notices.join(),
      /no server answered within 20 ms \(--timeout; for seconds, write 20s\)/,
    )
    const loss = new ZooKeeperError('ConnectionLoss', { path: '/a', applied: 'unknown' })
    context.mock.method(ZooKeeper.prototype, 'set', () => Promise.reject(loss))
    assert.equal((await run('set /a x')).code, 121)
  })

  it('name the limit that a large value exceeds', async () => {
    const { notices } = await run('set /units', 'x'.repeat(1_100_000))
    assert.match(notices[0], /jute\.maxbuffer/)
  })

  it('watch prints changes, and a gap after a lost connection', async (context) => {
    await zk.create('/units/watched', 'old')
    const proxy = await TcpProxy.start(server.port)
    context.after(() => proxy.close())
    const lines: string[] = []
    const args = `watch /units -r --initial --json --count 4 --server ${proxy.address}`.split(' ')
    const exited = quorate(args, { line: (text) => lines.push(text), notice() {}, flush() {} })
    const steps = [
      [2, () => zk.set('/units/watched', 'new')],
      [3, () => zk.delete('/units/watched')],
      [4, () => proxy.cut()],
      [6, () => zk.create('/units/late', 'x')],
    ] as const
    for (const [count, step] of steps) {
      await until(() => lines.length >= count)
      await step()
    }
    assert.equal(await exited, 0)
    assert.deepEqual(jsonLines(lines.join('\n')), [
      { type: 'initial', path: '/units', value: '', version: 0 },
      { type: 'initial', path: '/units/watched', value: 'old', version: 0 },
      { type: 'changed', path: '/units/watched', value: 'new', version: 1 },
      { type: 'deleted', path: '/units/watched' },
      { type: 'gap', path: '/units' },
      { type: 'initial', path: '/units', value: '', version: 0 },
      { type: 'created', path: '/units/late', value: 'x', version: 0 },
    ])
  })

  it('lock and elect wait for a holder, and leave no node behind', async () => {
    const path = '/units/lock'
    const held = await new Mutex(zk, path, { id: 'first' }).acquire()
    assert.equal((await run(`lock ${path} --wait 0 -- true`)).code, 124)
    assert.equal((await run(`elect ${path} --wait 20ms -- true`)).code, 124)
    assert.equal(await printed(`elect ${path} --leader`), 'first\n')
    await until(async () => (await zk.children(path)).length === 1)
    const script = `test "$QUORATE_FENCING_TOKEN" -gt ${held.token} && exit 7`
    const waiter = run(`lock ${path} -- sh -c`, script)
    await until(async () => (await zk.children(path)).length === 2)
    await held.release()
    assert.equal((await waiter).code, 7)
    assert.equal((await run(`lock ${path} --wait 0 -- true`)).code, 0)
  })
})
