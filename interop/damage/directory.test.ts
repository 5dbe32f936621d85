/** The files that real servers store, keep while they wait, and give up for a repair. */
import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import {
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { test } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import { listFiles } from '@quorate/log/directory/inventory'
import { adminLogin } from '../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { existsAt } from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { SmallDisk } from '../../harness/small-disk.ts'
import { until } from '../../harness/wait.ts'
import { mirrorMode } from '../changes/mirror-mode.ts'
import { ModeServers } from '../mode-servers.ts'

const timeout = 300_000
const frequentPurges = ['snapCount=100', 'autopurge.purgeInterval=1s']

function filesBelow(directory: string): string[] {
  return globSync(`${directory}/**`)
    .filter((path) => statSync(path).isFile())
    .toSorted()
}

/** The files of all replicas that have a row. */
function inventoryOf(dataDirectory: string) {
  const disk = { list: (folder: string) => (existsSync(folder) ? readdirSync(folder) : []) }
  return [dataDirectory, ...globSync(`${dataDirectory}/groups/+([0-9])`)]
    .flatMap((dataDir) => listFiles(disk, { dataDir, dataLogDir: dataDir }))
    .filter(({ kind }) => kind !== 'groups')
}

function removeLogs(dataDirectory: string): void {
  for (const { kind, path } of inventoryOf(dataDirectory)) if (kind === 'log') rmSync(path)
}

async function writeUntil(zk: ZooKeeper, pattern: string): Promise<void> {
  const create = (parent: string) =>
    zk.create(`${parent}/n`, 'x', { sequential: true, createParents: true })
  await until(
    async () => {
      for (let count = 0; count < 20; count++) await Promise.all(['/app', '/tenants/a'].map(create))
      return globSync(pattern).length > 0
    },
    { what: pattern },
  )
}

const always = [
  'log',
  'snapshot',
  'journal',
  'undoLog',
  'damagedSnapshot',
  'auditLog',
  'backupRecord',
]
for (const [mode, kinds] of [
  ['zab,tls', ['undoSnapshot']],
  ['paxos,rocksdb', ['export', 'damagedStore']],
  ['raft,rocksdb,partitions,joined', ['undoCheckpoint', 'secret', 'layout']],
] as const)
  test(`every file has a row, with ${mode}`, { timeout }, async () => {
    await using servers = new ModeServers(mode)
    const group = await servers.start([...frequentPurges, 'audit.enable=true'])
    const zk = servers.connect()
    const member = group.members[1]!
    const directory = member.dataDirectory
    await writeUntil(zk, `${directory}/undo-1/log.*`)
    await member.stop()
    removeLogs(directory)
    await member.restart()
    await writeUntil(zk, `${directory}/undo-1/log.*`)
    const origin = member
      .log()
      .match(/http:\/\/127\.0\.0\.1:\d+/g)!
      .at(-1)
    const headers = { authorization: `digest ${adminLogin}` }
    await (await fetch(`${origin}/commands/snapshot`, { headers })).arrayBuffer()
    await writeUntil(zk, `${group.directory}/*/data/version-2/backups.json`)
    await zk.close()
    await Promise.all(group.members.map((each) => each.kill()))

    const known = group.members.flatMap(({ dataDirectory }) => inventoryOf(dataDirectory))
    const files = group.members.flatMap(({ dataDirectory }) => filesBelow(dataDirectory))
    const hasRow = (file: string) => known.some(({ path }) => `${file}/`.startsWith(`${path}/`))
    assert.deepEqual(
      files.filter((file) => !hasRow(file)),
      [],
    )
    for (const kind of [...always, ...kinds])
      assert.ok(
        known.some((it) => it.kind === kind),
        kind,
      )
  })

for (const mode of ['zab', 'raft,rocksdb'])
  test(`a damaged member without a leader keeps its files, with ${mode}`, { timeout }, async () => {
    await using servers = new ModeServers(`${mode},no-backups`)
    const { members } = await servers.start(frequentPurges)
    const zk = servers.connect()
    const member = members[0]!
    await writeUntil(zk, `${member.dataDirectory}/undo-1/log.*`)
    await zk.close()
    await Promise.all(members.map((each) => each.stop()))
    removeLogs(member.dataDirectory)
    // RocksDB rewrites the small files of a database when it opens it.
    const contents = () =>
      filesBelow(member.dataDirectory)
        .filter((path) => !/\/db\/|quorate\.lock|durableMark/.test(path))
        .map((path) => `${path} ${hash('sha1', readFileSync(path))}`)
    const before = contents()
    await member.start()
    await member.program.awaitOutput(/NO_QUORUM|QUORUM_LOST/)
    assert.match(member.log(), /DATA_DAMAGED|STORE_LOST/)
    await member.stop()
    assert.deepEqual(contents(), before)
  })

for (const [mode, freeMb] of [
  ['zab', 0],
  ['raft,rocksdb', 10],
  ['paxos,partitions', 10],
] as const)
  test(`a damaged member with ${freeMb} MiB free returns, with ${mode}`, { timeout }, async () => {
    const configuration = mirrorMode(mode).configuration.filter(
      (line) => !/^(snap|autopurge)/.test(line),
    )
    configuration.push('snapCount=60', 'quorate.history.maxSizeMb=0')
    await using ensemble = await Ensemble.create({ ...threeServers, configuration })
    const member = ensemble.members[2]!
    await using stack = new AsyncDisposableStack()
    const disk = stack.use(SmallDisk.of(member, 400))
    stack.defer(() => member.kill())
    await ensemble.startInOrder([1, 2, 3])
    const session = await RawSession.open(member.port)
    const value = randomBytes(300_000).toString('base64')
    for (const method of ['create', 'setData', 'setData'] as const)
      for (let node = 0; node < 50; node++) await session[method](`/n${node}`, value)
    await member.stop()
    session.abandon()
    rmSync(
      `${member.dataDirectory}/version-2/${mode === 'zab' ? 'currentEpoch' : 'consensusState'}`,
    )
    writeFileSync(`${member.dataDirectory}/other`, new Uint8Array((disk.freeMb - freeMb) * 2 ** 20))
    await member.start()
    await member.program.awaitOutput(/DATA_REPAIRED/)
    assert.match(member.log(), /DISK_FULL/)
    await until(() => existsAt(member, '/n49').catch(() => false))
  })
