/** The built command with a connect string that has a mistake or a frozen server. */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { startServer } from '@quorate/testkit'
import { quorate } from '../../../../harness/quorate-server.ts'
import { type ProxyOptions, TcpProxy } from '../../../../harness/tcp-proxy.ts'

const limits = { timeout: 60_000 }
const server = await startServer()
after(() => server.close())

it('warns of a chroot after every host', limits, async () => {
  const servers = `${server.connectString}/app,${server.connectString}/app`
  const { errors } = await quorate.run(['set', '/mode', 'on', '--create', '--server', servers])
  assert.match(errors, /chroot once/)
})

it('passes over a frozen server within --timeout', limits, async () => {
  await (await server.client()).create('/setting', 'on')
  let dialCount = 0
  // Whichever server the command tries first never answers.
  const forward: ProxyOptions['forward'] = (client, dial) =>
    dialCount++ > 0 && client.pipe(dial()).pipe(client)
  await using first = await TcpProxy.start(server.port, { forward })
  await using second = await TcpProxy.start(server.port, { forward })
  const servers = `${first.address},${second.address}`
  const { status, output, errors } = await quorate.run([
    'get',
    '/setting',
    '--server',
    servers,
    '--timeout',
    '10s',
  ])
  assert.deepEqual([status, output.trim()], [0, 'on'], errors)
})
