/** Apache ZooKeeper and Quorate in one ensemble that requires SASL between its servers. */
import assert from 'node:assert/strict'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Ensemble, type EnsembleOptions } from '../../harness/ensemble.ts'
import { Kdc } from '../../harness/kdc.ts'
import { createAt, existsAt } from '../../harness/node-calls.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

const timeout = 180_000
const jaasProperty = 'java.security.auth.login.config'
const required = [
  'quorum.auth.enableSasl=true',
  'quorum.auth.learnerRequireSasl=true',
  'quorum.auth.serverRequireSasl=true',
]

const directory = scratchDirectory('peer-sasl')

function jaasFile(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

/** Apache has the middle ID, so each kind of server both asks for a call-back and makes one. */
async function mixedEnsemble(
  t: TestContext,
  options: Omit<EnsembleOptions, 'voters'>,
): Promise<Ensemble> {
  const ensemble = await Ensemble.create({ ...options, voters: ['quorate', 'apache', 'quorate'] })
  t.after(() => ensemble.dispose())
  return ensemble
}

async function assertReplicates(ensemble: Ensemble, path: string): Promise<void> {
  await createAt(ensemble.member(1), path)
  for (const member of ensemble.running) assert.ok(await existsAt(member, path), member.name)
}

async function assertEitherKindLeads(ensemble: Ensemble): Promise<void> {
  const apache = ensemble.member(2)
  await ensemble.startInOrder([1, 2])
  await apache.awaitServing('leader')
  await assertReplicates(ensemble, '/apache-leads')
  await ensemble.awaitEqualZxids()
  await ensemble.killAndRestart(apache)
  await apache.awaitServing('follower')
  await assertReplicates(ensemble, '/quorate-leads')
}

test(
  'DIGEST-MD5: either kind leads, and Apache refuses a wrong password',
  { timeout },
  async (t) => {
    const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
    const jaas = (password: string): string => `
    QuorumServer { ${module} user_peer="${password}"; };
    QuorumLearner { ${module} username="peer" password="${password}"; };`
    const properties = { [jaasProperty]: jaasFile('digest.conf', jaas('secret')) }
    const ensemble = await mixedEnsemble(t, { configuration: required, properties })
    await assertEitherKindLeads(ensemble)

    const outsider = ensemble.member(1)
    await outsider.kill()
    jaasFile('digest.conf', jaas('guess'))
    await outsider.start()
    await outsider.program.awaitOutput(/to server 2 on its election port: it refused/)
    assert.equal(await outsider.state(), undefined)
  },
)

test('Kerberos: either kind leads, and a foreign host is refused', { timeout }, async (t) => {
  const kdc = await Kdc.start()
  t.after(() => kdc.stop())
  const jaasOf = async (host: string): Promise<string> => {
    const name = `zkquorum/${host}`
    const keytab = await kdc.addPrincipals(name)
    const sections = ['QuorumServer', 'QuorumLearner']
    return jaasFile(host, sections.map((each) => kdc.jaasSection(each, name, keytab)).join(''))
  }
  const hosts = ['127.0.0.11', 'localhost', '127.0.0.13']
  const ensemble = await mixedEnsemble(t, {
    configuration: [...required, 'quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST'],
    properties: {
      [jaasProperty]: await jaasOf('localhost'),
      'java.security.krb5.conf': kdc.indentedConfigFile(),
    },
    peerHosts: (id) => [hosts[id - 1]!],
  })
  // Quorate also reads the property from zoo.cfg, which takes precedence.
  const useKeytabOf = async (id: number, host: string): Promise<void> =>
    appendFileSync(ensemble.member(id).configurationFile, `${jaasProperty}=${await jaasOf(host)}\n`)
  for (const id of [1, 3]) await useKeytabOf(id, hosts[id - 1]!)
  await assertEitherKindLeads(ensemble)

  const outsider = ensemble.member(1)
  await outsider.kill()
  await useKeytabOf(1, 'elsewhere.test')
  await outsider.start()
  await ensemble
    .member(3)
    .program.awaitOutput(/elsewhere\.test@.* does not name the host of any server\.N line/)
  await outsider.program.awaitOutput(/to server 2 on its election port: it refused/)
  assert.equal(await outsider.state(), undefined)
})
