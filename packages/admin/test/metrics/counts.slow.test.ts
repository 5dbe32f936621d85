/** The plain counts that monitoring templates for Apache ZooKeeper read. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { ZooKeeper } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import { send, startAdminServer } from '../admin-fixture.ts'
import { until } from '../../../../harness/wait.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'

type Counts = Readonly<Record<string, number>>

const settings = { 'quorate.admin.requestsPerSecond': 0 }

/** @returns a function that waits until the counts have grown by exactly these amounts, and that checks `/metrics` too */
async function growthOn({ adminUrl }: { readonly adminUrl: string | undefined }) {
  const read = async () => (await send(`${adminUrl}/commands/monitor`)).json as Counts
  const before = await read()
  return async (expected: Counts): Promise<void> => {
    const names = Object.keys(expected)
    const growth = (now: Counts) => Object.fromEntries(names.map((n) => [n, now[n] - before[n]]))
    let now = before
    const explain = () => JSON.stringify({ expected, found: growth(now) })
    await until(async () => isDeepStrictEqual(growth((now = await read())), expected), { explain })
    const { text } = await send(`${adminUrl}/metrics`)
    for (const name of names) assert.match(text, new RegExp(`^${name} ${now[name]}$`, 'm'))
  }
}

/** Opens or resumes a session, and closes the connection without ending the session. */
async function connectAndDrop(port: number, earlier?: RawSession): Promise<RawSession> {
  const session = await RawSession.open(port, earlier)
  session.abandon()
  return session
}

for (const [mode, more] of [
  ['standalone', {}],
  ['partitioned', { 'quorate.partitions': '/app/*' }],
] as const)
  it(`a ${mode} server counts connections and replies`, async () => {
    await using server = await startAdminServer({
      ...settings,
      ...more,
      'authProvider.1': 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider',
      ensembleAuthName: 'shop',
    })
    const hasGrown = await growthOn(server)
    await fourLetterWord(server.port, 'srvr')
    await connectAndDrop(server.port, await connectAndDrop(server.port))
    await hasGrown({ connection_request_count: 2, connection_drop_count: 2, revalidate_count: 0 })

    await using zk = new ZooKeeper(server.connectString, { timeout: 40_000, followConfig: false })
    await zk.addAuth('ensemble', 'shop')
    await zk.addAuth('ensemble', '')
    await hasGrown({ ensemble_auth_success: 1, ensemble_auth_skip: 1, ensemble_auth_fail: 0 })
    await zk.create('/a', 'value')
    const hasReplied = await growthOn(server)
    await zk.get('/a')
    // The header, the value with its length, and the Stat.
    await hasReplied({ response_bytes: 16 + 9 + 68 })
  })

const counts = (led: number, followed: number): Counts => ({
  proposal_count: led,
  commit_count: led,
  learner_proposal_received_count: followed,
  learner_commit_received_count: followed,
})

for (const consensus of ['zab', 'raft', 'paxos'] as const)
  it(`${consensus} counts transactions and resumed sessions by role`, async () => {
    await using ensemble = await startEnsemble(2, { admin: true, consensus, settings })
    const leader = await ensemble.leader()
    const follower = ensemble.members.find((member) => member !== leader)!
    const session = await connectAndDrop(follower.port)
    const zk = await follower.client()
    await zk.sync('/')
    const onLeader = await growthOn(leader)
    const onFollower = await growthOn(follower)
    for (const path of ['/a', '/b', '/c']) await zk.create(path, '')
    await connectAndDrop(follower.port, session)
    await onLeader({ ...counts(3, 0), revalidate_count: 1, connection_revalidate_count: 0 })
    await onFollower({ ...counts(0, 3), revalidate_count: 0, connection_revalidate_count: 1 })
  })
