/** Revocations in a joined cluster with TLS on every port, whose last server joins while grants are enforced. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { JoinedCluster } from '../../harness/joined-cluster.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { adminLines, administrator, logIn, passwordFile } from './administrator.ts'

const authority = new CertificateAuthority(scratchDirectory('revocation'))
const server = authority.issue('server')
const shared = authority.issue('shared')
const billing = authority.issue('billing')
const configuration = [
  ...adminLines,
  ...['ssl', 'ssl.quorum'].flatMap((prefix) => [
    `${prefix}.keyStore.location=${server.store}`,
    `${prefix}.trustStore.location=${authority.cert}`,
  ]),
  'sslQuorum=true',
  'admin.forceHttps=true',
  // The harness sends its four-letter words in plaintext.
  'client.portUnification=true',
  'clientPortAddress=127.0.0.1',
  'maxSessionTimeout=300000',
  'quorate.consensus=raft',
  'quorate.autopilot=true',
  'quorate.autopilot.stableAfterMs=500',
]

/** No session expires by itself during the test. */
const optionsOf = ({ cert, key }: typeof server) => ({
  tls: { ca: authority.cert, cert, key },
  timeout: 300_000,
})

test(
  'a user and a certificate lose their sessions on every server',
  { timeout: 240_000 },
  async (t) => {
    await using cluster = new JoinedCluster({ configuration })
    for (let i = 0; i < 3; i++) await (await cluster.add()).awaitServing()
    // A promotion can change the leader.
    for (const member of cluster.members)
      await until(async () => (await member.awaitServing()).mode !== 'observer', {
        timeoutMs: 60_000,
      })
    const quorate = administrator(cluster.connectString, {
      QUORATE_TLS_CA: authority.cert,
      QUORATE_TLS_CERT: shared.store,
    })
    await quorate('users add orders --password-file', passwordFile('first'))
    await quorate('grants add orders /orders --allow write')
    await quorate('grants add x509:CN=billing /billing --allow write')
    await quorate('grants mode enforce')
    await (await cluster.add()).awaitServing('observer')

    const addresses = cluster.members.map(({ address }) => address)
    const users = await Promise.all(
      addresses.map((it) => logIn(it, 'orders:first', optionsOf(shared))),
    )
    const holders = addresses.map((it) => new ZooKeeper(it, optionsOf(billing)))
    t.after(() => Promise.all([...users, ...holders].map((zk) => zk.close({ deadlineMs: 0 }))))
    const groups = [
      { subject: 'orders', clients: users, own: '/orders', other: '/billing' },
      { subject: 'x509:CN=billing', clients: holders, own: '/billing', other: '/orders' },
    ]
    for (const { clients, own, other } of groups)
      for (const [i, zk] of clients.entries()) {
        await zk.createIfAbsent(own, '')
        await zk.create(`${own}/${i}`, '', { ephemeral: true })
        await assert.rejects(zk.get(other), { code: 'NoAuth' })
      }

    for (const { subject, clients, own } of groups) {
      for (const zk of clients) await zk.set(own, 'before')
      const change = JSON.parse(await quorate(`users revoke ${subject} --end-sessions --json`))
      assert.equal(change.endedSessionCount, addresses.length)
      await Promise.all(
        clients.map((zk) => assert.rejects(zk.set(own, 'after', { deadlineMs: 1_000 }))),
      )
    }
    for (const address of addresses) {
      await assert.rejects(logIn(address, 'orders:first', optionsOf(shared)), {
        code: 'AuthFailed',
      })
      await using zk = new ZooKeeper(address, optionsOf(billing))
      await assert.rejects(zk.set('/billing', 'after', { deadlineMs: 500 }))
    }

    for (const { subject } of groups) await quorate(`users restore ${subject}`)
    await using both = await logIn(addresses[0]!, 'orders:first', optionsOf(billing))
    await both.sync()
    for (const { own } of groups)
      assert.deepEqual([await both.get(own), await both.children(own)], ['before', []])
  },
)
