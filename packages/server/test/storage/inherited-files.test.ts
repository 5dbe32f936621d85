/** Real servers on directories that look as Apache ZooKeeper or an earlier release leaves them. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, globSync, readdirSync, rmSync } from 'node:fs'
import { test } from 'node:test'
import { LineLog } from '../../../../harness/line-log.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { standaloneConfig, temporaryDirectory } from '../server-fixture.ts'

const purgingOff = 'autopurge.purgeInterval=0'

/** Runs a server that writes this many logs and snapshots, or until its first purge. */
async function run(home: string, lines: string, snapshotCount: number | 'purge'): Promise<void> {
  const log = new LineLog()
  const config = standaloneConfig(`${home}/data`, `dataLogDir=${home}/log\n${lines}`)
  const server = await startServer({ config, log })
  try {
    if (snapshotCount === 'purge') return void (await log.until('PURGED'))
    for (let count = 0; count < snapshotCount; count++) {
      ;(await RawSession.open(server.port)).abandon()
      await server.parts!.core.snapshots.take()
    }
  } finally {
    await server.stop()
  }
}

function filesIn(home: string, folder: string): string[] {
  return globSync(`{data,log}/${folder}/{log,snapshot}.*`, { cwd: home })
    .map((path) => path.replace(`${folder}/`, ''))
    .toSorted()
}

const ownFiles = ['data/version-2/durableMark', 'data/quorate.lastlog']

async function ofZooKeeper(): Promise<string> {
  const home = temporaryDirectory()
  await run(home, purgingOff, 5)
  for (const path of ownFiles) rmSync(`${home}/${path}`)
  return home
}

test('the files of ZooKeeper outlast all purges, and later ones do not', async () => {
  const home = await ofZooKeeper()
  const inherited = filesIn(home, 'version-2')
  await run(home, '', 'purge')
  await run(home, '', 5)
  await run(home, '', 'purge')
  assert.deepEqual(filesIn(home, 'inherited'), inherited)
  assert.equal(globSync(`${home}/data/version-2/snapshot.*`).length, 3)
})

test('they outlast a first start that converts them to a store', async () => {
  const home = await ofZooKeeper()
  const inherited = filesIn(home, 'version-2')
  await run(home, 'quorate.storage=rocksdb', 0)
  assert.deepEqual(filesIn(home, 'inherited'), inherited)
})

test('a configuration that asks for purging keeps none, also if it does so later', async () => {
  const home = await ofZooKeeper()
  const copy = temporaryDirectory()
  cpSync(home, copy, { recursive: true })
  await run(home, 'autopurge.purgeInterval=1', 'purge')
  assert.ok(!existsSync(`${home}/data/inherited`))
  await run(copy, '', 'purge')
  await run(copy, 'autopurge.purgeInterval=1', 'purge')
  assert.deepEqual(readdirSync(`${copy}/log/inherited`), [])
})

test('an earlier release leaves nothing to inherit, with or without a mark', async () => {
  const home = temporaryDirectory()
  await run(home, purgingOff, 5)
  await run(home, '', 'purge')
  rmSync(`${home}/${ownFiles[0]}`)
  await run(home, '', 0)
  assert.deepEqual(filesIn(home, 'inherited'), [])
})

test('after a return to ZooKeeper, only the files that it has added are inherited', async () => {
  const home = temporaryDirectory()
  await run(home, purgingOff, 2)
  const own = filesIn(home, 'version-2')
  // ZooKeeper leaves these files as they are.
  for (const path of ownFiles) cpSync(`${home}/${path}`, `${home}/${path}.kept`)
  await run(home, purgingOff, 4)
  for (const path of ownFiles) cpSync(`${home}/${path}.kept`, `${home}/${path}`)
  const added = filesIn(home, 'version-2').filter((name) => !own.includes(name))
  await run(home, '', 'purge')
  assert.deepEqual(filesIn(home, 'inherited'), ['data/snapshot.2', ...added])
})
