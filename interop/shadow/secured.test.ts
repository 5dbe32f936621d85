/** Apache ZooKeeper ensembles that authenticate their peers. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { Ensemble, type EnsembleOptions } from '../../harness/ensemble.ts'
import { propertyFlags } from '../../harness/foreign-programs.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { ShadowProcess } from './shadow-process.ts'

const timeout = 180_000
const directory = scratchDirectory('secured')

async function followOnlyWithSettings(options: Omit<EnsembleOptions, 'voters'>) {
  await using ensemble = await Ensemble.start({ ...options, voters: ['apache', 'apache'] }, [1, 2])
  const environment = { JVMFLAGS: propertyFlags(options.properties).join(' ') }
  const args = ['--config', ensemble.member(1).configurationFile]
  await using shadow = await ShadowProcess.start(ensemble, { args, environment })
  await using refused = await ShadowProcess.start(ensemble)
  const { failure } = await refused.report(3)
  assert.equal(failure?.code, 'SHADOW_REFUSED')
  assert.match(failure.message, /sslQuorum or quorum\.auth, pass --config/)
  await shadow.awaitComparisons()
  const report = await shadow.report(0, 'SIGINT')
  assert.equal(report.leaderChanges, 0)
  assert.doesNotMatch(shadow.program.output + shadow.program.errors, /hunter2/)
  return report
}

test("quorum TLS needs a member's settings", { timeout }, async () => {
  const authority = new CertificateAuthority(directory)
  const configuration = [
    'sslQuorum=true',
    `ssl.quorum.keyStore.location=${authority.issue('peer').store}`,
    `ssl.quorum.trustStore.location=${authority.cert}`,
  ]
  assert.ok((await followOnlyWithSettings({ configuration })).digests > 0)
})

test(
  "quorum SASL needs a member's settings, and reads are compared without digests",
  { timeout },
  async () => {
    const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
    const jaas = join(directory, 'jaas.conf')
    writeFileSync(
      jaas,
      `QuorumServer { ${module} user_peer="hunter2"; };
    QuorumLearner { ${module} username="peer" password="hunter2"; };`,
    )
    const report = await followOnlyWithSettings({
      configuration: ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map(
        (key) => `quorum.auth.${key}=true`,
      ),
      properties: { 'java.security.auth.login.config': jaas, 'zookeeper.digest.enabled': 'false' },
    })
    assert.equal(report.digests, 0)
    assert.match(report.notShown.join('\n'), /digest\.enabled/)
  },
)
