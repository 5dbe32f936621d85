/** Three clients with mutual TLS, and a burst of handshakes, against an ensemble of Quorate servers. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { runPython, runZkCliScript } from '../../harness/foreign-programs.ts'
import { freePorts } from '../../harness/ports.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'

const timeout = 120_000
const folder = scratchDirectory('client-tls')

const authority = new CertificateAuthority(folder)
const stores = [
  `ssl.keyStore.location=${authority.issue('server').store}`,
  `ssl.trustStore.location=${authority.cert}`,
]
const alice = authority.issue('alice')
const tls = { ca: authority.cert, cert: alice.cert, key: alice.key }

const kazooProgram = `
import sys
from kazoo.client import KazooClient
from kazoo.security import CREATOR_ALL_ACL
hosts, ca, cert, key = sys.argv[1:]
zk = KazooClient(hosts, timeout=30, use_ssl=True, ca=ca, certfile=cert, keyfile=key)
zk.start(60)
zk.create('/kazoo', b'', acl=CREATOR_ALL_ACL)
print(':'.join(zk.get_acls('/kazoo')[0][0].id))
zk.stop()
`

describe('mutual TLS on secureClientPort', () => {
  let server: ServerProcess
  let address: string

  before(async () => {
    const [port] = await freePorts(1)
    address = `127.0.0.1:${port}`
    const secure = [`secureClientPort=${port}`, 'secureClientPortAddress=127.0.0.1']
    server = await startQuorate({ configuration: [...secure, ...stores] })
  })
  after(() => server.dispose())

  test('gives zkCli the x509 identity', { timeout }, async () => {
    const properties = {
      'zookeeper.client.secure': 'true',
      'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.ssl.keyStore.location': alice.store,
      'zookeeper.ssl.trustStore.location': authority.cert,
    }
    const commands = ['create /java x auth::cdrwa', 'getAcl /java']
    const { output, errors } = await runZkCliScript(address, commands, { properties })
    assert.match(output + errors, /'x509,'CN=alice\n: cdrwa/)
  })

  test('gives kazoo the x509 identity', { timeout }, async () => {
    const args = ['-c', kazooProgram, address, tls.ca, tls.cert, tls.key]
    const { output, errors } = await runPython(args)
    assert.equal(output, 'x509:CN=alice\n', errors)
  })

  test("gives Quorate's client the x509 identity", { timeout }, async () => {
    await using zk = new ZooKeeper(address, { tls })
    assert.deepEqual((await zk.whoAmI())[0], { authScheme: 'x509', user: 'CN=alice' })
  })
})

test('1,000 handshakes at once expire no session and start no election', { timeout }, async (t) => {
  const ensemble = await Ensemble.start({
    voters: ['quorate', 'quorate', 'quorate'],
    configuration: [
      'client.portUnification=true',
      // The bursting program may be slow on a busy machine.
      'clientPortListenBacklog=1024',
      'nio.sessionlessCnxnTimeout=60000',
      'ssl.handshakeDetectionTimeoutMillis=60000',
      'syncLimit=2',
      ...stores,
    ],
  })
  t.after(() => ensemble.dispose())
  const leader = await ensemble.awaitLeader()
  const clients = ensemble.members.map(
    ({ address }) => new ZooKeeper(address, { tls, timeout: 4_000 }),
  )
  t.after(() => Promise.all(clients.map((zk) => zk.close())))
  for (const [i, zk] of clients.entries()) await zk.create(`/live${i}`, '', { ephemeral: true })
  const zxidBefore = await ensemble.awaitEqualZxids()

  const program = join(import.meta.dirname, 'handshake-burst.ts')
  const port = leader.address.split(':')[1]!
  const { output, errors } = await runProgram({
    command: process.execPath,
    args: [program, '1000', port, tls.ca, tls.cert, tls.key],
    timeoutMs: timeout / 2,
  })

  assert.equal(output, '{"imok":1000}', errors)
  // An expiry is a transaction, and an election begins a new epoch: either would change the zxid.
  assert.equal(await ensemble.awaitEqualZxids(), zxidBefore)
  for (const [i, zk] of clients.entries()) assert.equal(await zk.get(`/live${i}`), '')
})
