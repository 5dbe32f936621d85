/** Clients log in while others at their address keep trying wrong passwords. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { authPacket, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { adminLogin } from '../../harness/admin-api.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import { python } from '../../harness/foreign-programs.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { ModeServers } from '../mode-servers.ts'
import { administrator, passwordFile } from './administrator.ts'

installForeignPrograms()

/** Sends a login, and a read that needs a grant. @returns the error code of the read */
async function readAs(session: RawSession, login: string): Promise<number> {
  session.send(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth: Buffer.from(login) })
  session.send(OpCode.getData, pathWatchRequest, { path: '/orders', watch: false })
  await session.reply(60_000)
  return (await session.reply()).err
}

for (const mode of ['zab', 'raft,partitions'])
  test(`wrong passwords harm no other client on ${mode}`, { timeout: 240_000 }, async (t) => {
    await using servers = new ModeServers(mode)
    const group = await servers.start([])
    const [user, password] = adminLogin.split(':') as [string, string]
    const quorate = administrator(group.connectString, {
      QUORATE_DIGEST_USER: user,
      QUORATE_DIGEST_PASSWORD_FILE: passwordFile(password),
    })
    await quorate('users add orders --password-file', passwordFile('first'))
    await quorate('grants add orders /orders --allow write')
    await quorate('grants mode enforce')

    await t.test('a login waits for longer than its session timeout', async () => {
      const port = Number(group.members[0]!.address.split(':')[1])
      const guessers = await Promise.all(Array.from({ length: 50 }, () => RawSession.open(port)))
      const guesses = guessers.map((it, i) =>
        readAs(it, `${user}:${i}`).finally(() => it.abandon()),
      )
      await using session = await RawSession.open(port, { timeOut: 4_000 })
      assert.equal(await readAs(session, adminLogin), ErrorCode.NoNode)
      assert.equal((await session.create('/orders')).err, ErrorCode.Ok)
      assert.deepEqual(new Set(await Promise.all(guesses)), new Set([ErrorCode.NoAuth]))
    })

    await t.test('ten kazoo clients keep their locks when their server dies', async () => {
      await using program = await ChildProgram.start({
        command: python,
        args: [join(import.meta.dirname, 'stale_workers.py'), group.connectString, 'sasl'],
        logFile: join(group.directory, 'workers.log'),
      })
      await program.awaitOutput(/ready/)
      await group.members[0]!.kill()
      const [outcome] = await program.awaitOutput(/\{.*\}\}/, 100_000)
      t.diagnostic(outcome)
      assert.partialDeepStrictEqual(JSON.parse(outcome), { lockCount: 10, isNewServed: true })
    })
  })
