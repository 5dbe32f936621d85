/** Secret session passwords on real servers in this process. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { ConnectResponse } from '@quorate/protocol/client/connect-records'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { SessionKeys } from '../../src/secrets/session-keys.ts'
import { JoinedServers, type Keys } from '../join/joined-servers.ts'
import { newSession, RawClient } from '../../../../harness/raw-client.ts'

const bootstrap = { 'quorate.bootstrap': true }
const standalone = { 'quorate.advertise': undefined, 'quorate.joinSecretFile': undefined }
const id = 0x0100_0019_f24e_0000n as SessionId

async function connect(server: RunningServer, session?: ConnectResponse): Promise<ConnectResponse> {
  const client = await RawClient.connect(server.port)
  const resumed = session && { sessionId: session.sessionId, passwd: session.passwd }
  const response = await client.handshake({ ...newSession(10_000), ...resumed })
  client.destroy()
  return response!
}

/** A session of `from` resumes on `to` with its own password, and not with the computed one. */
async function assertProtected(from: RunningServer, to: RunningServer): Promise<void> {
  const session = await connect(from)
  const forged = { ...session, passwd: sessionPassword(session.sessionId) }
  assert.equal((await connect(to, forged)).timeOut, 0)
  assert.equal((await connect(to, session)).sessionId, session.sessionId)
}

function storedPath(servers: JoinedServers, slot: number): string {
  return join(servers.dataDir(slot), 'session-secret.json')
}

describe('session secrets', { concurrency: true, timeout: 60_000 }, () => {
  for (const engine of consensusNames)
    test(`${engine}: a new cluster has a secret, and hands it to a server that joins`, async (t) => {
      const servers = await JoinedServers.create(t, { 'quorate.consensus': engine })
      const founder = await servers.start(0, bootstrap)
      const joiner = await servers.start(1, { 'quorate.join': servers.address(0) })
      await assertProtected(founder, joiner)
      await assertProtected(joiner, founder)
      assert.equal(statSync(storedPath(servers, 1)).mode & 0o777, 0o600)
      const { key } = JSON.parse(readFileSync(storedPath(servers, 1), 'utf8')) as { key: string }
      assert.ok(!JSON.stringify(servers.logs.map(({ lines }) => lines)).includes(key))
    })

  test('members keep a configured secret when its setting is removed', async (t) => {
    const servers = await JoinedServers.create(t)
    const file = { 'quorate.sessionSecretFile': servers.file('sessions', 'the secret of sessions') }
    const founder = await servers.start(0, { ...bootstrap, ...file })
    const joiner = await servers.start(1, { 'quorate.join': servers.address(0), ...file })
    const session = await connect(joiner)
    await founder.stop()
    assert.equal(
      (await connect(await servers.start(0, bootstrap), session)).sessionId,
      session.sessionId,
    )
  })

  test('a cluster without a secret generates one, which outlasts its join secret', async (t) => {
    const servers = await JoinedServers.create(t)
    await (await servers.start(0, bootstrap)).stop()
    // The data directory is now as an earlier release leaves it.
    rmSync(storedPath(servers, 0))
    let server = await servers.start(0, bootstrap)
    let session = await connect(server)
    const { sessionId } = session
    assert.deepEqual(new Uint8Array(session.passwd!), sessionPassword(sessionId))
    const changed = {
      'quorate.joinSecretFile': servers.file('other', 'another secret for joining'),
    }
    const steps: Keys[] = [
      { 'quorate.sessionProtection': 'issue' },
      { 'quorate.sessionProtection': 'require', ...changed },
      changed,
    ]
    for (const keys of steps) {
      await server.stop()
      server = await servers.start(0, { ...bootstrap, ...keys })
      session = await connect(server, session)
      assert.equal(session.sessionId, sessionId)
    }
    await assertProtected(
      server,
      await servers.start(1, { ...changed, 'quorate.join': servers.address(0) }),
    )
  })

  test('a server with another secret is not admitted', async (t) => {
    const servers = await JoinedServers.create(t)
    await servers.start(0, bootstrap)
    const keys = {
      'quorate.join': servers.address(0),
      'quorate.sessionSecretFile': servers.file('own', 'a secret of its very own'),
    }
    await assert.rejects(servers.start(1, keys), { code: 'JOIN_REFUSED', message: /differs/ })
  })

  test('the gateway of a partitioned server checks the secret password', async (t) => {
    const servers = await JoinedServers.create(t, standalone)
    const server = await servers.start(0, {
      'quorate.partitions': '/t/*',
      'quorate.partitions.groups': 0,
      'quorate.sessionSecretFile': servers.file('own', 'a secret of its very own'),
    })
    await assertProtected(server, server)
  })

  test('each step accepts the passwords that its neighbours issue', async (t) => {
    const servers = await JoinedServers.create(t, standalone)
    const file = servers.file('own', 'a secret of its very own')
    const passwordsAt = (protection: string) => {
      const keys = { 'quorate.sessionSecretFile': file, 'quorate.sessionProtection': protection }
      return new SessionKeys(servers.config(0, keys)).secret.passwords
    }
    assert.deepEqual(passwordsAt('off').issue(id), sessionPassword(id))
    const steps = ['accept', 'issue', 'require'].map(passwordsAt)
    const accepted = steps.map((to) => steps.map((from) => to.accepts(id, from.issue(id))))
    assert.deepEqual(accepted, [
      [true, true, true],
      [true, true, true],
      [false, true, true],
    ])
    assert.deepEqual(steps[0].issue(id), sessionPassword(id))
    assert.deepEqual(
      steps.map((step) => step.areSecret),
      [false, false, true],
    )
  })

  test('format 1 of the stored secret gives the same passwords in every release', async (t) => {
    const servers = await JoinedServers.create(t)
    const config = servers.config(0, bootstrap)
    writeFileSync(
      storedPath(servers, 0),
      readFileSync(new URL('session-secret-format-1.json', import.meta.url)),
    )
    const password = new SessionKeys(config).secret.passwords.issue(id)
    assert.equal(Buffer.from(password).toString('hex'), '03b6385fb936955aa130e4c8a320778d')
  })

  test('the optional fields of format 1 are read', async (t) => {
    const servers = await JoinedServers.create(t, standalone)
    const config = servers.config(0, {})
    const text = readFileSync(new URL('session-secret-format-1-generated.json', import.meta.url))
    writeFileSync(storedPath(servers, 0), text)
    const { passwords, cursorSigner } = new SessionKeys(config).secret
    // The file's other key is that of the fixture above.
    assert.ok(passwords.accepts(id, Buffer.from('03b6385fb936955aa130e4c8a320778d', 'hex')))
    const signature = Buffer.from(cursorSigner.sign(Uint8Array.of(1, 2, 3))).toString('hex')
    assert.equal(signature, 'c193390678d775278735bd19')
  })

  test("a short secret or a later release's stops the start, and is not quoted", async (t) => {
    const servers = await JoinedServers.create(t)
    const refused = (keys: Keys, message: RegExp) =>
      assert.rejects(servers.start(0, keys), { code: 'SECURITY_UNUSABLE', message })
    const short = { 'quorate.sessionSecretFile': servers.file('short', 'hunter2') }
    await refused(
      { ...standalone, ...short },
      /^Cannot use the session secret in .*shorter than 16/,
    )
    writeFileSync(storedPath(servers, 0), '{"format":2,"key":"hunter2"}')
    await refused(bootstrap, /^\S+ was written by a later release\. Run that release/)
  })

  test('a standalone server replaces a damaged secret, and keeps passwords secret', async (t) => {
    const servers = await JoinedServers.create(t, standalone)
    await (await servers.start(0, {})).stop()
    for (const text of ['', '\0'.repeat(159), 'hunter2', 'null', '{"format":1,"key":"hunter2"}']) {
      writeFileSync(storedPath(servers, 0), text)
      const server = await servers.start(0, {})
      const { protection, cursorSigner } = server.parts!.core.security.sessionKeys!.secret
      assert.deepEqual([protection, cursorSigner.acceptsUnsigned], ['require', false])
      await server.stop()
      assert.match(readFileSync(storedPath(servers, 0), 'utf8'), /"protection":"require"/)
    }
    const log = JSON.stringify(servers.logs[0].lines)
    assert.match(log, /SECRET_DAMAGED/)
    assert.doesNotMatch(log, /hunter2/)
  })
})
