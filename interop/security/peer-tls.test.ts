/** Apache ZooKeeper and Quorate servers in one ensemble with TLS between them, with either kind leading. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CertificateAuthority } from '../../harness/certificates.ts'
import type { KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { createAt, existsAt } from '../../harness/node-calls.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

const folder = scratchDirectory('peer-tls')
const authority = new CertificateAuthority(folder)
const stores = [
  `ssl.quorum.keyStore.location=${authority.issue('peer').store}`,
  `ssl.quorum.trustStore.location=${authority.cert}`,
]

/** The default cipher suites of Apache ZooKeeper 3.8.0 include none for TLS 1.3. */
const tls13 = [
  'ssl.quorum.enabledProtocols=TLSv1.3',
  'ssl.quorum.ciphersuites=TLS_AES_128_GCM_SHA256',
]

/** Server 3 leads. */
const cases: readonly { voters: readonly KindName[]; settings: readonly string[] }[] = [
  { voters: ['quorate', 'quorate', 'apache'], settings: ['sslQuorum=true'] },
  {
    voters: ['quorate', 'apache', 'quorate'],
    settings: ['sslQuorum=true', ...tls13],
  },
  {
    voters: ['apache', 'quorate', 'quorate'],
    settings: ['sslQuorum=true', 'portUnification=true'],
  },
]

/** Writes through each member, and reads through all. */
async function assertReplicates(ensemble: Ensemble, prefix: string): Promise<void> {
  for (const writer of ensemble.members) {
    await createAt(writer, `${prefix}${writer.id}`)
    for (const reader of ensemble.members)
      assert.ok(await existsAt(reader, `${prefix}${writer.id}`))
  }
}

for (const { voters, settings } of cases) {
  test(`${voters.join(', ')} with ${settings.join(' ')}`, { timeout: 180_000 }, async () => {
    await using ensemble = await Ensemble.start({ voters, configuration: [...stores, ...settings] })
    const leader = await ensemble.awaitLeader()
    assert.equal(leader.id, 3)
    await assertReplicates(ensemble, '/before')

    // The survivors reconnect, and Java tries to resume its TLS sessions.
    await ensemble.killAndRestart(leader)
    await assertReplicates(ensemble, '/after')
    for (const member of ensemble.members)
      assert.doesNotMatch(member.log(), /PEER_IDENTITY_REFUSED|PEER_SPOKE_|session id context/)
  })
}
