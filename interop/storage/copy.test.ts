/** A new RocksDB member gets the files of its leader's store. */
import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { CertificateAuthority } from '../../harness/certificates.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble, startAll, threeServers } from '../../harness/ensemble.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { Ballast, storedMode } from './ballast.ts'
import { isInPhase, storePath } from './store-files.ts'

const limits = { timeout: 180_000 }
const copied = /STORE_COPIED/
const authority = new CertificateAuthority(scratchDirectory('copy'))
const tls = [
  'sslQuorum=true',
  `ssl.quorum.keyStore.location=${authority.issue('peer').store}`,
  `ssl.quorum.trustStore.location=${authority.cert}`,
]

/** An ensemble whose third member has never run. */
async function filled(settings: readonly string[], ballast: Ballast) {
  const configuration = [...storedMode, 'tickTime=500', 'preAllocSize=256', ...settings]
  const ensemble = await Ensemble.create({ ...threeServers, configuration })
  try {
    await startAll([ensemble.member(1), ensemble.member(2)])
    const leader = await ensemble.awaitLeader()
    const newcomer = ensemble.member(3)
    await ballast.write(leader.port)
    return { ensemble, leader, newcomer, [Symbol.asyncDispose]: () => ensemble.dispose() }
  } catch (error) {
    await ensemble.dispose()
    throw error
  }
}

/** Starts the member, and suspends it while it has two stores. A fast copy may have ended by then. */
async function suspendInCopy(member: EnsembleMember): Promise<void> {
  await member.start()
  // Its first start creates a store too.
  await member.program.awaitOutput(/SYNCHRONISING/)
  let hasEnded = false
  const ended = member.program.awaitOutput(copied).finally(() => (hasEnded = true))
  ended.catch(() => {})
  const isDue = (): boolean => hasEnded || isInPhase(member, 'install')
  while (!isDue()) await delay(1)
  await member.suspend()
}

for (const [victim, settings] of [
  ['receiver', ['quorate.consensus=raft', ...tls]],
  ['sender', ['quorate.consensus=paxos']],
] as const)
  test(`a copy is repeated after kill -9 of the ${victim}: ${settings[0]}`, limits, async () => {
    const ballast = new Ballast('/ballast', 600, 40_000)
    await using servers = await filled([...settings, 'forceSnapshotSync=true'], ballast)
    const { leader, newcomer } = servers
    await suspendInCopy(newcomer)
    const killed = victim === 'sender' ? leader : newcomer
    await killed.kill()
    if (killed !== newcomer) newcomer.resume()
    await killed.start()
    await newcomer.program.awaitOutput(copied)
    await servers.ensemble.awaitServing()
    await ballast.verify(newcomer.port)
    for (const member of servers.ensemble.members)
      assert.doesNotMatch(
        member.log(),
        /DIGEST_MISMATCH|STORE_SKIPPED|STORE_LOST|STORE_COPY_FAILED/,
      )
  })

test('each group of a partitioned member gets a copy', limits, async () => {
  const ballast = new Ballast('/ballast', 2, 900_000)
  const partitions = [
    'quorate.partitions=/ballast/*',
    'quorate.partitions.groups=1',
    // The copy then also passes through the pipe between threads.
    'quorate.partitions.threads=true',
  ]
  await using servers = await filled([...partitions, 'forceSnapshotSync=true'], ballast)
  await servers.newcomer.start()
  await servers.newcomer.program.awaitOutput(/STORE_COPIED[^]*STORE_COPIED/)
  await servers.newcomer.awaitServing()
  await ballast.verify(servers.newcomer.port)
})

test('a damaged table is refused, and its server stops when it reads it', limits, async () => {
  const ballast = new Ballast('/ballast', 3_000)
  // One checkpoint writes the nodes. More flushes would start a compaction, which could replace the damaged tables.
  const oneFlush = ['quorate.storage.cacheMb=64', 'snapCount=3000']
  await using servers = await filled([...oneFlush, 'forceSnapshotSync=true'], ballast)
  const { leader, newcomer } = servers
  await leader.program.awaitOutput(/CHECKPOINT_SAVED/)
  for (const path of globSync(join(storePath(leader), 'db/*.sst'))) {
    const bytes = readFileSync(path)
    for (let at = 16; at < bytes.length / 2; at += 512) bytes[at] = ~bytes[at]!
    writeFileSync(path, bytes, { flag: 'r+' })
  }
  await newcomer.start()
  await newcomer.program.awaitOutput(/STORE_COPY_FAILED.*Corruption/)
  await leader.program.awaitOutput(/STORAGE_FAILED.*Corruption/)
  await newcomer.awaitServing()
  await ballast.verify(newcomer.port)
})
