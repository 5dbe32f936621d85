/** Apache ZooKeeper and Quorate servers in one ensemble with TLS between them, with either kind leading. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import type { KindName } from '../../harness/ensemble-member.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { create, isThere, longSessionMs, sync } from '../mixed/node-calls.ts'

const folder = mkdtempSync(join(tmpdir(), 'interop-peer-tls-'))
after(() => rmSync(folder, { recursive: true }))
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
  const sessions = await Promise.all(
    ensemble.members.map(({ port }) => RawSession.open(port, { timeOut: longSessionMs })),
  )
  for (const [i, writer] of sessions.entries()) {
    await create(writer, `${prefix}${i}`)
    for (const reader of sessions) {
      await sync(reader)
      assert.ok(await isThere(reader, `${prefix}${i}`))
    }
  }
  for (const session of sessions) await session.close()
}

for (const { voters, settings } of cases) {
  test(`${voters.join(', ')} with ${settings.join(' ')}`, { timeout: 180_000 }, async (t) => {
    const ensemble = await Ensemble.start({ voters, configuration: [...stores, ...settings] })
    t.after(() => ensemble.dispose())
    const leader = await ensemble.awaitLeader()
    assert.equal(leader.id, 3)
    await assertReplicates(ensemble, '/before')

    // The survivors reconnect, and Java tries to resume its TLS sessions.
    await leader.kill()
    await ensemble.awaitLeader()
    await leader.start()
    await ensemble.awaitServing()
    await assertReplicates(ensemble, '/after')
    for (const member of ensemble.members)
      assert.doesNotMatch(member.log(), /PEER_IDENTITY_REFUSED|PEER_SPOKE_|session id context/)
  })
}
