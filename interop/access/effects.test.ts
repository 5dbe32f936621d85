/** The commands name the idle clients of every member, in each mode, and what they predict is what happens. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AccessChange, AccessReport } from '@quorate/admin/v1/contract/access'
import { authPacket } from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { Mutex } from '@quorate/recipes'
import { RawSession } from '../../harness/raw-session.ts'
import { until } from '../../harness/wait.ts'
import { ModeServers } from '../mode-servers.ts'
import { administrator, passwordFile } from './administrator.ts'

async function sendLogin(session: RawSession, login: string): Promise<number> {
  const packet = { type: 0, scheme: 'digest', auth: Buffer.from(login) }
  session.client.sendRequest(Xid.auth, OpCode.auth, encode(authPacket, packet))
  return (await session.reply()).err
}

type Fields = AccessChange & AccessReport
type Answer = { [Key in keyof Fields]-?: NonNullable<Fields[Key]> }

const superuser = {
  QUORATE_DIGEST_USER: 'super',
  QUORATE_DIGEST_PASSWORD_FILE: passwordFile('harness'),
}

async function start(servers: ModeServers) {
  const group = await servers.start([
    'tickTime=2000',
    'maxClientCnxns=0',
    'maxSessionTimeout=300000',
  ])
  const quorate = administrator(group.members[0]!.address, superuser)
  const json = async (words: string): Promise<Answer> => JSON.parse(await quorate(words, '--json'))
  await quorate('users add orders --password-file', passwordFile('first'))
  return { group, json }
}

for (const [mode, count] of [
  ['zab,distant,slow-disk', 1_000],
  ['raft,partitions,tls', 30],
  ['paxos,joined,rocksdb', 30],
] as const)
  test(
    `idle holders and standbys survive enforcement: ${mode}`,
    { timeout: 240_000 },
    async (t) => {
      await using servers = new ModeServers(mode)
      const { group, json } = await start(servers)
      const clients = Array.from({ length: count }, (_, at) =>
        servers.connect({}, group.members[at % 3]!.address),
      )
      await Promise.all(clients.map((zk) => zk.addAuth('digest', 'orders:first')))
      const half = count / 2
      const acquire = (zk: (typeof clients)[0], at: number) =>
        new Mutex(zk, `/tenants/orders/locks/${at}`).acquire()
      const locks = await Promise.all(clients.slice(0, half).map(acquire))
      const standbys = Promise.all(clients.slice(half).map(acquire))
      // If an assertion fails, the clients are closed, and this rejection would hide the cause.
      standbys.catch(() => {})
      await json('grants add sasl:billing /tenants/billing --allow write')
      await until(
        async () => {
          const { impact } = await json('grants mode enforce --dry-run')
          const idle = impact.clients.filter((it) => it.ephemeralCount === 1 && it.watchCount > 0)
          // During a slow start, the harness's client dials several servers, and the sessions that it does not use must expire first.
          return idle.length === count && impact.gaps.length === 0
        },
        { timeoutMs: 60_000 },
      )

      const startedAt = new Date().toISOString()
      await json('grants mode report')
      const startMs = performance.now()
      const { proposals, coverage, impact } = await json('grants report')
      t.diagnostic(`the report took ${Math.round(performance.now() - startMs)} ms`)
      assert.deepEqual(
        proposals.map((it) => [it.subject, it.path, it.allow, it.warning]),
        [['user:orders', '/tenants/orders', 'write', undefined]],
      )
      assert.equal(coverage.filter(({ since }) => since! >= startedAt).length, 3)
      assert.deepEqual([impact.clientCount, impact.gaps], [count, []])
      assert.equal(new Set(impact.clients.map(({ serverId }) => serverId)).size, 3)

      await json('grants add orders /tenants/orders --allow write')
      assert.equal((await json('grants mode enforce --dry-run')).impact.clientCount, 0)
      await json('grants mode enforce')
      for (const words of ['grants remove orders /tenants/orders', 'users rotate orders'])
        assert.equal((await json(`${words} --dry-run`)).impact.clientCount, count)
      await Promise.all(locks.map((lock) => lock.release()))
      assert.equal((await standbys).filter((lock) => lock.isHeld).length, half)
    },
  )

for (const mode of ['zab', 'raft,partitions'])
  test(
    `--end-sessions finds sessions between connections: ${mode}`,
    { timeout: 120_000 },
    async () => {
      await using servers = new ModeServers(mode)
      const { group, json } = await start(servers)
      const [first, second, third] = group.members
      await json(`users add billing --password-file ${passwordFile('second')}`)
      const zk = servers.connect({}, first!.address)
      await zk.create('/tenants/orders', '', { createParents: true })
      const holder = async (name: string, { port } = second!) => {
        const session = await RawSession.open(port, { timeOut: 300_000 })
        await sendLogin(session, 'orders:first')
        assert.equal(
          (await session.create(`/tenants/orders/${name}`, '', CreateMode.ephemeral)).err,
          0,
        )
        return session
      }
      const left = async () => {
        await zk.sync('/tenants/orders')
        return (await zk.children('/tenants/orders')).toSorted()
      }
      const orphan = await holder('orphan', third)
      await third!.kill()
      await group.awaitLeader()
      ;(await holder('absent')).abandon()
      await (await holder('before-its-login')).moveTo(first!.port)
      await (await holder('same-server')).moveTo(second!.port)
      await sendLogin(await (await holder('renamed')).moveTo(first!.port), 'billing:second')

      const change = await json('users revoke orders --end-sessions')
      assert.deepEqual([change.endedSessionCount, await left()], [3, ['orphan', 'renamed']])
      assert.match(change.impact.gaps.join(), /Server 3 did not answer/)
      assert.match(change.warnings.join(), /no member could identify/)

      assert.notEqual(await sendLogin(await orphan.moveTo(second!.port), 'orders:first'), 0)
      for (const count of [1, 0])
        assert.equal((await json('users revoke orders --end-sessions')).endedSessionCount, count)
      assert.deepEqual(await left(), ['renamed'])
    },
  )
