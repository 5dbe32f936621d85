/** Apache ZooKeeper ensembles that authenticate their peers. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { Ensemble, type EnsembleOptions } from '../../harness/ensemble.ts'
import { propertyFlags } from '../../harness/foreign-programs.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { preloading, ShadowProcess } from './shadow-process.ts'

const timeout = 180_000
const directory = scratchDirectory('secured')
const authority = new CertificateAuthority(directory)
const quorumTls = [
  'sslQuorum=true',
  `ssl.quorum.keyStore.location=${authority.issue('peer').store}`,
  `ssl.quorum.trustStore.location=${authority.cert}`,
]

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
  assert.ok((await followOnlyWithSettings({ configuration: quorumTls })).digests > 0)
})

test('the watchdog ends frozen shadows that the leader cannot drop', { timeout }, async (t) => {
  await using ensemble = await Ensemble.start(
    {
      voters: ['apache', 'apache'],
      configuration: quorumTls,
      properties: { 'zookeeper.forceSnapshotSync': 'true' },
      heapMb: 384,
    },
    [1, 2],
  )
  const leader = await ensemble.awaitLeader()
  const args = ['--config', ensemble.member(1).configurationFile, '--max-lag', '10s']
  // A raw session fails if it loses its connection.
  await using session = await RawSession.open(leader.port, { timeOut: 120_000 })
  let nodeCount = 0
  const write = async (sizeBytes: number): Promise<void> =>
    assert.equal((await session.create(`/n${nodeCount++}`, 'x'.repeat(sizeBytes))).err, 0)
  const writeUntilDropped = (): Promise<void> =>
    until(
      async () => {
        await write(1)
        return Number((await serverMetrics(leader.port)).get('learners')) === 1
      },
      { timeoutMs: 60_000 },
    )

  await t.test('a stopped process group leaves with its report', async () => {
    await using shadow = await ShadowProcess.start(ensemble, { args })
    await shadow.awaitLine(/Following/)
    await shadow.program.suspend()
    // This exceeds the sockets' buffers, so the leader's sender blocks.
    for (let i = 0; i < 40; i++) await write(500_000)
    await writeUntilDropped()
    assert.match((await shadow.report(3)).failure!.message, /was frozen for 10 s/)
  })

  await t.test('a shadow that blocks during the snapshot is killed', async () => {
    const kind = preloading('blocked-snapshot.ts')
    await using shadow = await ShadowProcess.start(ensemble, { args, kind })
    await shadow.awaitLine(/Blocked/)
    await writeUntilDropped()
    assert.equal((await shadow.program.exited).signal, 'SIGKILL')
    assert.match(shadow.program.errors, /was killed.*SHADOW_LAGGING/)
  })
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
