/** Servers with an ordinary zoo.cfg, in this process, generate their secret and their administrator's password. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { sessionPassword } from '@quorate/protocol/txn/zxid'
import {
  createEnsemble,
  type InProcessEnsemble,
  threeVoters,
} from '../../../../harness/in-process-ensemble.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { until } from '../../../../harness/wait.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { JoinedServers } from '../join/joined-servers.ts'

const timeout = 120_000
const standalone = { 'quorate.advertise': undefined, 'quorate.joinSecretFile': undefined }

async function passwordOf(ensemble: InProcessEnsemble, id: number): Promise<string> {
  const path = join(ensemble.directory(id), 'admin-password')
  await until(() => existsSync(path))
  return readFileSync(path, 'utf8').trimEnd()
}

async function assertRefusesComputed(port: number, { sessionId }: RawSession): Promise<void> {
  const computed = { sessionId, password: sessionPassword(sessionId) }
  await assert.rejects(RawSession.open(port, computed), /the session is refused/)
}

for (const engine of consensusNames)
  test(
    `${engine}: members with server lines share both, also after one is emptied`,
    { timeout },
    async (t) => {
      const settings = `quorate.consensus=${engine}\nmaxSessionTimeout=100000`
      const ensemble = await createEnsemble(t, settings)
      // A restart before the first quorum does not make the data an earlier release's.
      await ensemble.start(1)
      await ensemble.stop(1)
      await ensemble.startAll()
      const leader = await ensemble.leader()
      const password = await passwordOf(ensemble, leader)
      let session = await RawSession.open(ensemble.port(leader), { timeOut: 100_000 })
      t.after(() => session.abandon())
      const emptied = ensemble.ids.find((id) => id !== leader)!
      await ensemble.stop(emptied)
      ensemble.wipe(emptied)
      for (const name of ['admin-password', 'session-secret.json'])
        rmSync(join(ensemble.directory(emptied), name), { force: true })
      await ensemble.start(emptied)
      await until(() => ensemble.server(emptied).mode !== undefined)
      for (const id of ensemble.ids) {
        assert.equal(await passwordOf(ensemble, id), password)
        assert.equal(ensemble.server(id).parts!.core.superDigest, digestId(`admin:${password}`))
        session = await session.moveTo(ensemble.port(id))
        await assertRefusesComputed(ensemble.port(id), session)
      }
    },
  )

for (const engine of consensusNames)
  test(`${engine}: a server that the members do not list gets both`, { timeout }, async (t) => {
    const settings = `quorate.consensus=${engine}\nmaxSessionTimeout=100000`
    const ensemble = await createEnsemble(t, settings, [...threeVoters, 'observer'])
    for (const id of [1, 2, 3]) {
      const file = join(ensemble.directory(id), 'zoo.cfg')
      ensemble.configure(id, {})
      writeFileSync(file, readFileSync(file, 'utf8').replace(/^server\.4=.*$/m, ''))
      await ensemble.start(id)
    }
    const leader = await ensemble.leader()
    const password = await passwordOf(ensemble, leader)
    await ensemble.start(4)
    await ensemble.leader()
    assert.equal(await passwordOf(ensemble, 4), password)
    const session = await RawSession.open(ensemble.port(4), { timeOut: 100_000 })
    const moved = await session.moveTo(ensemble.port(leader))
    await (await moved.moveTo(ensemble.port(4))).close()
  })

test('a member whose two files are damaged takes both from the others', { timeout }, async (t) => {
  const ensemble = await createEnsemble(t, 'maxSessionTimeout=100000')
  await ensemble.startAll()
  const leader = await ensemble.leader()
  const damaged = ensemble.ids.find((id) => id !== leader)!
  const password = await passwordOf(ensemble, damaged)
  let session = await RawSession.open(ensemble.port(leader), { timeOut: 100_000 })
  t.after(() => session.abandon())
  for (const text of ['', '\0'.repeat(33)]) {
    await ensemble.stop(damaged)
    for (const name of ['admin-password', 'session-secret.json'])
      writeFileSync(join(ensemble.directory(damaged), name), text)
    await ensemble.start(damaged)
    await until(async () => (await passwordOf(ensemble, damaged)) === password)
    await until(() => ensemble.server(damaged).mode !== undefined)
    assert.equal(ensemble.server(damaged).parts!.core.superDigest, digestId(`admin:${password}`))
    for (const id of [damaged, leader]) {
      session = await session.moveTo(ensemble.port(id))
      await assertRefusesComputed(ensemble.port(id), session)
    }
  }
})

test('a new standalone server has both from its start, and keeps them', { timeout }, async (t) => {
  const servers = await JoinedServers.create(t, standalone)
  const first = await servers.start(0, {})
  const path = join(servers.dataDir(0), 'admin-password')
  const password = readFileSync(path, 'utf8').trimEnd()
  assert.match(password, /^[\da-f]{32}$/)
  assert.equal(statSync(path).mode & 0o777, 0o600)
  const lines = servers.logs[0].lines
  assert.equal(lines.filter(({ code }) => code === 'ADMINISTRATOR_READY').length, 1)
  assert.ok(!JSON.stringify(lines).includes(password))
  const session = await RawSession.open(first.port, { timeOut: 10_000 })
  await first.stop()
  const second = await servers.start(0, {})
  assert.equal(second.parts!.core.superDigest, digestId(`admin:${password}`))
  await assertRefusesComputed(second.port, session)
  await (await session.moveTo(second.port)).close()
})

test(
  'older data keeps its passwords until require has run for a session timeout',
  { timeout },
  async (t) => {
    const servers = await JoinedServers.create(t, { ...standalone, maxSessionTimeout: 5_000 })
    await (await servers.start(0, {})).stop()
    rmSync(join(servers.dataDir(0), 'session-secret.json'))
    const upgraded = await servers.start(0, {})
    const session = await RawSession.open(upgraded.port, { timeOut: 5_000 })
    assert.deepEqual(new Uint8Array(session.password), sessionPassword(session.sessionId))
    await upgraded.stop()
    const { port } = await servers.start(0, { 'quorate.sessionProtection': 'require' })
    await using moved = await session.moveTo(port)
    assert.notDeepEqual(new Uint8Array(moved.password), sessionPassword(session.sessionId))
    await servers.logs[0].until('SESSION_PROTECTION_CHANGED')
    await assertRefusesComputed(port, moved)
  },
)
