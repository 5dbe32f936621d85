/** `quorate register` as a process, against Quorate and Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client'
import { unless } from '@quorate/client/zookeeper-error'
import { serviceDiscovery, type ServiceInstance } from '@quorate/recipes'
import { ChildProgram } from '../../harness/child-program.ts'
import { quorate } from '../../harness/quorate-server.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { until } from '../../harness/wait.ts'
import { useCurator } from '../recipes/contenders.ts'

const timeout = 300_000
const program = `trap 'echo terminated; exit 7' TERM; trap 'echo reloaded' USR1
echo "started $$."; while :; do sleep 0.1; done`

/** Starts the command in a session of its own, so that it has no terminal. */
function register(server: ServerProcess, line: string, script?: string): Promise<ChildProgram> {
  const command = script === undefined ? [] : ['--', 'sh', '-c', script]
  return ChildProgram.start({
    command: quorate.prefix[0]!,
    args: ['register', ...line.split(' '), ...command],
    environment: { QUORATE_SERVERS: server.address },
    isGroup: true,
  })
}

async function outputOf(server: ServerProcess, line: string): Promise<string> {
  await using run = await register(server, line)
  assert.equal((await run.exited).code, 0, run.errors)
  return run.output
}

function untilReported(run: ChildProgram, states: string): Promise<unknown> {
  const reported = (): string[] => run.errors.match(/(?<= is )\w+(?=\.\n)/g) ?? []
  return until(() => reported().join() === states)
}

async function instanceAt(zk: ZooKeeper, path: string) {
  await zk.sync(path)
  const text = await unless(zk.get(path), 'NoNode')
  return text === undefined ? undefined : (JSON.parse(text) as ServiceInstance<unknown>)
}

function isRunning(pid: string): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

async function healthEndpoint() {
  const server = createServer((_, response) => response.writeHead(endpoint.status).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const endpoint = {
    status: 200,
    option: `--check http://me:secret@127.0.0.1:${port}/health --check-interval 20ms --check-timeout 1m`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
  return endpoint
}

for (const kind of serversOfEitherKind) {
  describe(`quorate register against ${kind.name}`, { timeout }, () => {
    let server: ServerProcess
    let zk: ZooKeeper
    before(async () => {
      server = await kind.start({ configuration: ['maxSessionTimeout=600000'] })
      zk = new ZooKeeper(server.address)
    })
    after(async () => {
      await zk.close()
      await server.dispose()
    })

    it('leaves the list at SIGTERM, and stops the command after the drain', async () => {
      const line = '/a/web --port 80 --address 10.0.0.5 --payload {"zone":"a"} --drain 1h'
      await using run = await register(server, line, program)
      await untilReported(run, 'listed')
      await using provider = serviceDiscovery(zk, '/a').provider('web')
      await provider.ready()
      const { name, id, address, port, payload } = provider.next()
      assert.deepEqual(
        [name, id, address, port, payload],
        ['web', '10.0.0.5:80', '10.0.0.5', 80, { zone: 'a' }],
      )
      await run.awaitOutput(/started/)
      run.signal('SIGTERM')
      await until(() => provider.instances.length === 0)
      run.signal('SIGUSR1')
      await run.awaitOutput(/reloaded/)
      assert.doesNotMatch(run.output, /terminated/)
      run.signal('SIGTERM')
      assert.equal((await run.exited).code, 7)
    })

    it("leaves at once when the command exits, and returns the command's code", async () => {
      const script = `until "${quorate.prefix[0]}" get /b/web/x; do sleep 0.1; done; exit 3`
      await using run = await register(server, '/b/web --port 80 --id x --drain 1h --json', script)
      assert.equal((await run.exited).code, 3)
      assert.deepEqual(run.output.match(/(?<="state":")\w+/g), ['listed', 'unlisted'])
      assert.equal(await instanceAt(zk, '/b/web/x'), undefined)
    })

    it('lists an instance only while its check passes, and keeps it disabled meanwhile', async () => {
      await using health = await healthEndpoint()
      health.status = 503
      await using run = await register(server, `/c/web --port 80 --id x ${health.option}`)
      await until(() => run.errors.includes('/health fails (status 503)'))
      assert.equal(await zk.exists('/c'), null)
      health.status = 200
      await untilReported(run, 'listed')
      assert.equal(await outputOf(server, '/c/web --disable x'), '/c/web/x is disabled.\n')
      health.status = 500
      await untilReported(run, 'listed,disabled,unlisted')
      assert.equal(await instanceAt(zk, '/c/web/x'), undefined)
      // The servers do this to an empty container.
      await zk.deleteIfExists('/c/web')
      health.status = 200
      await untilReported(run, 'listed,disabled,unlisted,disabled')
      assert.equal((await instanceAt(zk, '/c/web/x'))?.enabled, false)
      await until(async () => (await zk.get('/c/web')) === '{"version":1,"disabled":["x"]}')
      assert.equal(await outputOf(server, '/c/web --enable x'), '/c/web/x is listed.\n')
      assert.doesNotMatch(run.errors, /secret/)
      run.signal('SIGTERM')
      assert.equal((await run.exited).code, 0)
    })

    it('takes the place of a killed predecessor at once, and stays disabled', async () => {
      const line = '/d/web --port 80 --session-timeout 10m'
      await using first = await register(server, line, program)
      const [, pid] = await first.awaitOutput(/started (\d+)\./)
      await untilReported(first, 'listed')
      const [id] = await zk.children('/d/web')
      await outputOf(server, `/d/web --disable ${id}`)
      first.signal('SIGKILL')
      await until(() => !isRunning(pid!))
      await using second = await register(server, line, program)
      await untilReported(second, 'disabled')
      assert.deepEqual(await zk.children('/d/web'), [id])
      await outputOf(server, `/d/web --enable ${id}`)
    })

    it("removes a killed predecessor's node while its own check fails", async () => {
      await using health = await healthEndpoint()
      const line = `/e/web --port 80 --id x --session-timeout 10m ${health.option}`
      await using first = await register(server, line)
      await untilReported(first, 'listed')
      await first.kill()
      health.status = 503
      await using _ = await register(server, line)
      await until(async () => (await instanceAt(zk, '/e/web/x')) === undefined)
    })

    it('waits for another instance that has its ID', async () => {
      await using first = await register(server, '/f/web --port 80 --id x')
      await untilReported(first, 'listed')
      await using second = await register(server, '/f/web --port 81 --id x')
      await until(() => second.errors.includes('Another instance has /f/web/x'))
      assert.equal((await instanceAt(zk, '/f/web/x'))?.port, 80)
      first.signal('SIGTERM')
      await untilReported(second, 'listed')
    })

    it('does not take turns with a live twin, and stays listed when that leaves', async () => {
      await using first = await register(server, '/g/web --port 80 --id x')
      await untilReported(first, 'listed')
      await using second = await register(server, '/g/web --port 80 --id x')
      await untilReported(second, 'listed')
      const stat = await zk.exists('/g/web/x')
      first.signal('SIGTERM')
      await first.exited
      assert.equal((await zk.exists('/g/web/x'))?.czxid, stat!.czxid)
    })

    it('does not start the command if the servers refuse the instance', async () => {
      const acl = [{ perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }]
      await zk.create('/h', '', { acl })
      await using health = await healthEndpoint()
      await using run = await register(server, `/h/web --port 80 ${health.option}`, program)
      assert.equal((await run.exited).code, 102)
      assert.match(run.errors, /^quorate register: Permission denied on \/h\/web\. No login.*\n$/)
      assert.equal(run.output, '')
    })

    it("is found by Curator's provider, unless it is disabled", async () => {
      await zk.create('/i')
      await using kept = await register(server, '/i/shared/web --port 80 --address 10.0.0.5')
      await using taken = await register(server, '/i/shared/web --port 81 --id taken')
      await Promise.all([untilReported(kept, 'listed'), untilReported(taken, 'listed')])
      await outputOf(server, '/i/shared/web --disable taken')
      await useCurator({ address: server.address, recipe: 'registered', path: '/i', rounds: 10 })
    })
  })

  describe(`quorate register while ${kind.name} is down`, { timeout }, () => {
    it('starts its command, stays listed across a restart, and stops in bounded time', async () => {
      await using server = await kind.start({ configuration: ['tickTime=500'] })
      await server.stop()
      const line = '/web --port 80 --id x --session-timeout 4s --timeout 1s --drain 0'
      await using run = await register(server, line, program)
      await run.awaitOutput(/started/)
      await server.start()
      await untilReported(run, 'listed')
      // This client gives its session up later than the command does.
      await using witness = new ZooKeeper(server.address, { timeout: 6_000, onExpired: 'end' })
      const { ephemeralOwner } = (await witness.exists('/web/x'))!
      await server.stop()
      await until(() => witness.state === 'expired')
      await server.start()
      const zk = new ZooKeeper(server.address)
      let stat = await zk.exists('/web/x')
      while (stat?.ephemeralOwner === ephemeralOwner) stat = await zk.exists('/web/x')
      await zk.close()
      assert.notEqual(stat, null)
      await server.stop()
      run.signal('SIGTERM')
      assert.equal((await run.exited).code, 7)
    })
  })
}
