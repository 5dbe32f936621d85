/**
 * A deleted subtree that is older than the retained history is undone under load. `INTEROP_UNDO_NODES` is its size. `INTEROP_UNDO` has
 * modes of `ModeServers`, separated by spaces. In a mode, `watched` adds 1,000 clients that wait for the nodes, and `wiped` undoes through
 * a member that has lost its disk since the delete.
 */
import assert from 'node:assert/strict'
import { globSync, rmSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { type Acl, openAcl, Perms, ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { pathLimitRequest } from '@quorate/protocol/client/keeper-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { sequenceMarker } from '@quorate/tree/prepare/sequential-path'
import { inParallel, sequenceOf } from '@quorate/data-tools/undo/node-states'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { adminRequest } from '../../harness/admin-api.ts'
import { startApache } from '../../harness/apache-server.ts'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { openHistory, type ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import { untilArchived } from '../../packages/cli/test/restore/archive.ts'
import { assertState, mark, stateOf } from '../../packages/cli/test/undo/undo-scene.ts'
import { wholeNumber } from '../long-run.ts'
import { ModeServers } from '../mode-servers.ts'

const nodeCount = wholeNumber('INTEROP_UNDO_NODES', process.env['INTEROP_UNDO_NODES'] ?? '2000', 1)
const modes =
  process.env['INTEROP_UNDO'] ??
  'zab,joined,wiped raft,rocksdb,tls,distant,slow-disk paxos,partitions,watched zab,partitions,rocksdb,wiped'
const timeout = 900_000
const root = '/tenants'
const units = ['a', 'b', 'c', 'd'].map((name) => `${root}/${name}`)
const id = { scheme: 'digest', id: digestId('app:secret') }
const owned: readonly Acl[] = [{ perms: Perms.all, id }]
const password = `${scratchDirectory('undo')}/password`
const login = ['--digest-user', 'app', '--digest-password-file', password]
writeFileSync(password, 'secret', { mode: 0o600 })

/** Each queue is a container that forbids new items. Every tenth value is too long for a store to keep it with its node. */
async function plant(zk: ZooKeeper, count: number): Promise<void> {
  await zk.addAuth('digest', 'app:secret')
  await zk.delete(await zk.create(`${root}/gone`, '', { createParents: true }))
  for (const unit of units) {
    const queue = `${unit}/queue`
    const marker = `${queue}/${sequenceMarker(3_000_000)}`
    await zk
      .transaction()
      .create(unit, unit)
      .create(queue, '', { container: true })
      .create(`${queue}/first`)
      .create(marker)
      .delete(marker)
      .set(unit, unit)
      .set(unit, unit)
      .commit()
    for (let at = 0; at < count / units.length; at += 250) {
      const batch = zk.transaction()
      for (let i = at; i < at + 250; i++)
        batch.create(`${queue}/item-`, `${i}`.padEnd(i % 10 === 0 ? 700 : 50), {
          sequential: true,
          acl: i % 3 === 0 ? openAcl : owned,
        })
      await batch.commit()
    }
    await zk.setAcl(queue, [{ perms: Perms.all & ~Perms.create, id }])
  }
}

function countersOf(zk: ZooKeeper): Promise<number[]> {
  const paths = [root, ...units.map((unit) => `${unit}/queue`)]
  return Promise.all(paths.map(async (path) => sequenceOf((await zk.exists(path))!)))
}

async function succeed(args: readonly string[]): Promise<string> {
  const { status, output, errors } = await quorate.run(args, { timeoutMs: timeout })
  assert.equal(status, 0, output + errors)
  assert.doesNotMatch(errors, /does not have the type/)
  return output
}

/** The servers start from a snapshot or their store, with cold caches. */
async function dropHistory(servers: readonly ServerProcess[]): Promise<void> {
  await Promise.all(servers.map((server) => server.stop()))
  for (const { dataDirectory } of servers)
    for (const folder of globSync(`${dataDirectory}/**/changes`))
      rmSync(folder, { recursive: true })
  await Promise.all(servers.map((server) => server.start()))
  await Promise.all(servers.map((server) => server.awaitServing()))
}

/** Writes beside the subtree until it is disposed of, and checks that no write was undone. */
function startLoad(zk: ZooKeeper): AsyncDisposable & { readonly writeCount: () => number } {
  let writeCount = 0
  const stop = new AbortController()
  const writers = Array.from({ length: 8 }, async (_, at) => {
    const path = await zk.create(`/load-${at}`, '0')
    for (let count = 0; !stop.signal.aborted; await delay(20)) {
      assert.equal(await zk.get(path), `${count}`)
      await zk.set(path, `${++count}`)
      writeCount++
    }
  })
  const ended = Promise.all(writers)
  ended.catch(() => stop.abort())
  return {
    writeCount: () => writeCount,
    async [Symbol.asyncDispose]() {
      stop.abort()
      await ended
    },
  }
}

/** Each client watches one missing node. @returns a wait for all notifications */
async function watchMissing(
  servers: ModeServers,
  paths: readonly string[],
): Promise<() => Promise<void>> {
  const events: string[] = []
  await inParallel(paths, async (path) => {
    const zk = servers.connect()
    await zk.addAuth('digest', 'app:secret')
    await zk.sync(path)
    assert.equal(
      await zk.exists(path, { watch: ({ type }) => void events.push(`${type} ${path}`) }),
      null,
    )
  })
  return async () => {
    await until(() => events.length >= paths.length)
    assert.deepEqual(events.toSorted(), paths.map((path) => `nodeCreated ${path}`).toSorted())
  }
}

for (const name of modes.split(' '))
  test(
    `${nodeCount} deleted nodes come back from history and from a backup: ${name}`,
    { timeout },
    async (t) => {
      await using servers = new ModeServers(name, ['watched', 'wiped'])
      const { mode, backups } = servers
      const ensemble = await servers.start(['znode.container.checkIntervalMs=50', openHistory])
      const wiped = servers.has('wiped') ? ensemble.members[2] : undefined
      const zk = servers.connect({ onExpired: 'renew' })
      await using operator = new PartitionOperator(ensemble.connectString)
      await plant(zk, nodeCount)
      const state = await stateOf(zk, root)
      const counters = await countersOf(zk)
      const assertBack = async (): Promise<void> => {
        await assertState(zk, root, state)
        for (const [at, counter] of (await countersOf(zk)).entries())
          assert.ok(counter >= counters[at]!)
        const stats = await Promise.all(units.slice(1).map((unit) => zk.exists(unit)))
        for (const stat of stats) assert.deepEqual([stat!.version, stat!.mzxid], [2, stat!.czxid])
      }
      for (const member of ensemble.members)
        await adminRequest(member, '/commands/snapshot?streaming=false')
      await dropHistory(ensemble.members)
      await servers.awaitSettled()
      await untilArchived(backups)
      await using load = startLoad(zk)
      const flags = [
        '--server',
        wiped?.address ?? ensemble.connectString,
        ...mode.commandFlags,
        ...login,
        '--yes',
      ]
      const args = ['undo', root, '--to-time', await mark(), ...flags]
      await untilArchived(backups)
      for (const group of [1, 2, 1]) {
        if (mode.isPartitioned) await operator.place(units[0]!, group)
        await zk.set(units[0]!, `written in ${group}`)
      }
      assert.match(await succeed(args), /Created 0 nodes, changed 1 and deleted 0/)
      await zk.delete(root, { recursive: true })
      const watched = servers.has('watched') ? [...state.keys()].slice(-1_000) : []
      const untilNotified = await watchMissing(servers, watched)
      if (wiped !== undefined) await servers.wipe(wiped)

      const untilExists = (path: string) =>
        until(async () => (await zk.exists(path)) !== null, { timeoutMs: 120_000 })
      await using killed = await quorate.start(args)
      const [, reverse] = await killed.awaitOutput(/To undo this undo: quorate (.*)\n/, 120_000)
      await untilExists(units[0]!)
      await killed.kill()
      await servers.awaitSettled()
      await Promise.all([
        succeed(args),
        untilExists(units[2]!).then(() => ensemble.killAndRestart()),
      ])
      await assertBack()
      await untilNotified()

      await succeed(reverse!.split(' '))
      await assertState(zk, root, new Map())
      const startMs = performance.now()
      await succeed([
        ...args,
        '--from',
        backups,
        '--storage',
        servers.has('rocksdb') ? 'rocksdb' : 'memory',
      ])
      t.diagnostic(`the undo from the backup took ${Math.round(performance.now() - startMs)} ms`)
      t.diagnostic(`${load.writeCount()} writes ran beside the undos`)
      await assertBack()
    },
  )

test("Keeper's recursive remove of 10 MB of old values is undone", { timeout }, async () => {
  await using server = await startQuorate({
    configuration: ['quorate.keeperApi=true', 'quorate.storage=rocksdb', openHistory],
  })
  await using zk = new ZooKeeper(server.address, { onExpired: 'renew' })
  await zk.create(root)
  await Promise.all(
    Array.from({ length: 500 }, (_, i) => zk.create(`${root}/${i}`, `${i}`.padEnd(20_000))),
  )
  const state = await stateOf(zk, root)
  await dropHistory([server])
  const time = await mark()
  const session = await RawSession.open(server.port)
  assert.equal(
    (await session.call(OpCode.removeRecursive, pathLimitRequest, { path: root, limit: 1_000 }))
      .err,
    0,
  )
  await session.close()
  await succeed(['undo', root, '--to-time', time, '--server', server.address, '--yes'])
  await assertState(zk, root, state)
})

test('a subtree of Apache ZooKeeper is undone from its data directory', { timeout }, async () => {
  await using server = await startApache()
  await using zk = new ZooKeeper(server.address)
  await plant(zk, 1_000)
  const state = await stateOf(zk, root)
  const counters = await countersOf(zk)
  const args = [
    'undo',
    root,
    '--to-time',
    await mark(),
    '--server',
    server.address,
    ...login,
    '--yes',
  ]
  await zk.delete(units[0]!, { recursive: true })
  await zk.transaction().set(root, 'changed').create(`${root}/new`).commit()
  assert.match((await quorate.run(args)).errors, /--from BACKUP_DIR. \(UNDO_NOT_COVERED/)
  const output = await succeed([...args, '--from', server.dataDirectory])
  await assertState(zk, root, state)
  assert.deepEqual((await countersOf(zk)).slice(1), counters.slice(1))
  await succeed(/undo: quorate (.*)/.exec(output)![1]!.split(' '))
  assert.deepEqual([await zk.get(root), await zk.exists(units[0]!)], ['changed', null])
})
