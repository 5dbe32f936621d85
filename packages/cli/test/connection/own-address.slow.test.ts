/** The support for load balancers must not burden a server that is addressed directly. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, Socket } from 'node:net'
import { join } from 'node:path'
import { after, it, type TestContext } from 'node:test'
import { hostResolver } from '@quorate/client/node/host-resolver'
import { adminLogin, adminSettings } from '../../../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../../../harness/ensemble.ts'
import { freePorts } from '../../../../harness/ports.ts'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { quorate } from '../../src/commands.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const settings = { ...adminSettings, 'admin.idleTimeout': 10_000 }
const configuration = Object.entries(settings).map((entry) => entry.join('='))
const ensemble = await Ensemble.start({ ...threeServers, configuration })
after(() => ensemble.dispose())
const member = ensemble.member(3)

async function connectionCountOf(t: TestContext, line: string, code = 0): Promise<number> {
  const { mock } = t.mock.method(Socket.prototype, 'connect')
  assert.equal((await runTool(quorate, [...line.split(' '), '--timeout=30s'])).code, code)
  return mock.callCount()
}

it('does not look for a balancer at another name of a member', async (t) => {
  t.mock.method(hostResolver, 'addressesOf', async () => ['127.0.0.1'])
  assert.ok((await connectionCountOf(t, `status localhost:${member.port}`)) < 24)
})

it('does not diagnose TLS on a server that accepts no connection', async (t) => {
  const [port] = await freePorts(1)
  assert.equal(await connectionCountOf(t, `status 127.0.0.1:${port}`, 4), 6)
})

it('sends only srvr to a server that may be Apache ZooKeeper without a quorum', async () => {
  const words = new Set<string>()
  await using server = await TcpProxy.start(0, {
    forward: (client) =>
      client.once('data', (word) => {
        words.add(String(word))
        client.end('This ZooKeeper instance is not currently serving requests\n')
      }),
  })
  assert.equal((await runTool(quorate, ['status', server.address, '--timeout=30s'])).code, 3)
  assert.deepEqual([...words], ['srvr'])
})

it('does not look for a draining server at the address of an active one', async (t) => {
  const [user, password] = adminLogin.split(':')
  const file = join(scratch, 'password')
  writeFileSync(file, password, { mode: 0o600 })
  const login = `--digest-user ${user} --digest-password-file ${file}`
  assert.equal(await connectionCountOf(t, `drain --undo --server ${member.address} ${login}`), 3)
})

it('closes a connection on which the body of a change stalls', async () => {
  const [, port] = await member.program.awaitOutput(/http:\/\/127\.0\.0\.1:(\d+)/)
  const socket = connect(Number(port), '127.0.0.1').resume()
  const head = [
    'POST /v1/drain HTTP/1.1',
    'host: 127.0.0.1',
    `authorization: Basic ${btoa(adminLogin)}`,
    'content-type: application/json',
    'content-length: 2',
  ]
  socket.write(`${head.join('\r\n')}\r\n\r\n{`)
  await once(socket, 'close', { signal: AbortSignal.timeout(30_000) })
})
