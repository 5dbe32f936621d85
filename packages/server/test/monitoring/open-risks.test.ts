import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { listRisks, ownRisks } from '../../src/monitoring/open-risks.ts'

const secured = `dataDir=/data initLimit=5 syncLimit=5 server.1=a:2888:3888 server.2=b:2888:3888 secureClientPort=2281 sslQuorum=true
ssl.keyStore.location=/key ssl.trustStore.location=/ca ssl.quorum.keyStore.location=/key ssl.quorum.trustStore.location=/ca
admin.enableServer=true java.security.auth.login.config=/jaas`
const sasl = 'sslQuorum=false quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true'

for (const [settings, expected] of [
  ['ssl.clientAuth=none', ''],
  ['portUnification=true', 'PEERS_UNAUTHENTICATED'],
  ['ssl.quorum.clientAuth=want', 'PEERS_UNAUTHENTICATED'],
  ['ssl.quorum.hostnameVerification=false', 'CLIENTS_TRUSTED_AS_PEERS'],
  ['ssl.quorum.hostnameVerification=false ssl.trustStore.location=/other', ''],
  [sasl, 'PEERS_UNAUTHENTICATED,PEERS_PLAINTEXT'],
  [`${sasl} quorum.auth.serverRequireSasl=true`, 'PEERS_PLAINTEXT'],
  ['clientPort=2181 client.portUnification=true', 'LOGINS_PLAINTEXT'],
  ['clientPort=2181 clientPortAddress=127.0.0.1', ''],
  ['admin.serverAddress=0.0.0.0 admin.portUnification=true', 'ADMIN_LOGINS_PLAINTEXT'],
  ['admin.serverAddress=0.0.0.0 admin.forceHttps=true', ''],
])
  it(`finds ${expected || 'no risk'} on a secured member with ${settings}`, () => {
    const { config } = resolveConfig({
      file: { path: '/zoo.cfg', text: `${secured} ${settings}`.replaceAll(' ', '\n') },
      readFile: (path) => (path.endsWith('myid') ? '1' : undefined),
    })
    const risks = ownRisks(
      { ...config, admin: { ...config.admin!, boundPort: 8080 } },
      {
        ensemble: config.ensemble,
        address: () => config.clientAddress ?? '::',
        passwords: { areSecret: true },
      },
    )
    assert.equal(risks.join(), expected)
  })

it('does not count a member of another release as safe', () => {
  const members = [[], undefined, ['OF_A_LATER_RELEASE']].map((risks, id) => ({ id, risks }))
  assert.deepEqual(
    listRisks(members).map(({ code, serverIds }) => [code, serverIds]),
    [['MEMBERS_UNCHECKED', [1, 2]]],
  )
})
