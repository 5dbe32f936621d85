/** Apache ZooKeeper cannot enforce grants, so it is a member only while the mode is not `enforce`. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { adminRequest, adminSettings } from '../../harness/admin-api.ts'
import { apache } from '../../harness/apache-server.ts'
import { consensusLine } from '../../harness/consensus.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { existsAt, tryCreate } from '../../harness/node-calls.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'

const timeout = 300_000

const setMode = (server: ServerProcess, mode: string): Promise<void> =>
  adminRequest(server, '/v1/access/mode', { mode }, 'PUT')

function write(server: ServerProcess, path: string, data = ''): Promise<void> {
  const wait = { what: path, explain: () => server.logTail() }
  return until(
    async () => (await tryCreate(server, path, data)) || existsAt(server, path).catch(() => false),
    wait,
  )
}

/** Whether a transaction log of the server has the text. */
function hasLogged({ dataDirectory }: ServerProcess, text: string): boolean {
  return readdirSync(dataDirectory, { recursive: true, withFileTypes: true })
    .filter(({ name }) => /^log\.[\da-f]+$/.test(name))
    .some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text))
}

test('Apache ZooKeeper is a member only while grants are not enforced', { timeout }, async () => {
  const configuration = [consensusLine('zab'), 'preAllocSize=64']
  await using ensemble = await Ensemble.create({
    voters: ['quorate', 'quorate', apache],
    configuration,
  })
  const first = ensemble.member(1)
  const second = ensemble.member(2)
  const third = ensemble.member(3)
  for (const [key, value] of Object.entries(adminSettings)) first.configure(key, value)
  await ensemble.startInOrder([2, 3])
  await adminRequest(
    first,
    '/v1/access/grants',
    { subject: 'everyone', path: '/', allow: 'write' },
    'PUT',
  )
  await setMode(first, 'report')
  for (const path of ['/tenants', '/tenants/a']) await write(third, path)
  await assert.rejects(setMode(first, 'enforce'), /409 .*Server 3 .*runs Apache ZooKeeper/)

  await third.stop()
  third.become('quorate')
  await third.restart()
  await write(first, '/tenants/a/upgraded')
  await setMode(first, 'enforce')
  await write(third, '/tenants/a/enforced')
  await ensemble.awaitEqualZxids()

  await Promise.all([second.kill(), third.kill()])
  third.become(apache)
  await third.start()
  await first.program.awaitOutput(/PEER_CANNOT_ENFORCE.*server 3/)
  await second.restart()
  for (const server of [first, second])
    await write(server, `/tenants/a/${server.id}`, 'confidential')
  assert.ok(hasLogged(first, 'confidential'))
  assert.equal(await third.state(), undefined)
  assert.equal(hasLogged(third, 'confidential'), false)

  await setMode(first, 'off')
  await write(third, '/tenants/a/back')
  assert.ok(await existsAt(third, '/tenants/a/2'))
  for (const server of [first, second]) assert.doesNotMatch(server.log(), /PEER_TOO_OLD/)
})
