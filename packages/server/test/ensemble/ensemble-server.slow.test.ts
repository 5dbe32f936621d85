/** Whole ensembles in this process, over real sockets and files. */
import assert from 'node:assert/strict'
import { AsyncLocalStorage, createHook } from 'node:async_hooks'
import fs, { copyFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { Server } from '../../src/server.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { watchSyncs } from '../watched-syncs.ts'
import { HeldDisk, machineThatOpens } from './held-disk.ts'
import { freePort, freePorts } from '../../../../harness/ports.ts'
import { exposeMocks, untilClosed } from '../server-fixture.ts'
import { until } from '../../../../harness/wait.ts'
import {
  createEnsemble,
  startEnsemble,
  threeVoters,
} from '../../../../harness/in-process-ensemble.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'

/** The ID of the server that an observer replicates from. */
async function masterOf(port: number): Promise<number> {
  return Number(/^zk_observer_master_id\t(\d+)$/m.exec(await fourLetterWord(port, 'mntr'))?.[1])
}

/** @returns the stack traces of the timers that `run` has set, directly or not, and that still keep the process alive */
async function timersLeftBy(run: () => Promise<void>): Promise<readonly (string | undefined)[]> {
  const scope = new AsyncLocalStorage<true>()
  const stackByTimer = new Map<NodeJS.Timeout, string | undefined>()
  const hook = createHook({
    init(_id, type, _trigger, timer) {
      if (type === 'Timeout' && scope.getStore())
        stackByTimer.set(timer as NodeJS.Timeout, new Error().stack)
    },
  }).enable()
  await scope.run(true, run).finally(() => hook.disable())
  return [...stackByTimer]
    .filter(([timer]) => timer.hasRef() && !Reflect.get(timer, '_destroyed'))
    .map(([, stack]) => stack)
}

const withoutNewEpochs = machineThatOpens((path, open) => {
  if (path.endsWith('Epoch.tmp')) throw new Error('EROFS: read-only file system')
  return open()
})

describe('Server in an ensemble', () => {
  it('elects a leader, and a write through any member is read through every other', async (t) => {
    const { ensemble, leader } = await startEnsemble(t)
    assert.notEqual(leader, undefined)
    const opened = await Promise.all(ensemble.ids.map((id) => RawSession.open(ensemble.port(id))))
    for (const [index, client] of opened.entries()) {
      assert.equal((await client.create(`/by${index}`, `value ${index}`)).err, 0)
      for (const other of opened) {
        await other.sync('/')
        assert.equal(await other.get(`/by${index}`), `value ${index}`)
      }
    }
  })

  it('does not start from files it cannot read if it has no peers', async (t) => {
    const { ensemble } = await startEnsemble(t, 'standaloneEnabled=false', ['participant'])
    await ensemble.stop(1)
    writeFileSync(join(ensemble.directory(1), 'version-2/currentEpoch'), '')
    await assert.rejects(ensemble.start(1), {
      code: 'RECOVERY_FAILED',
      exitCode: 3,
      message: /^the server cannot start from its data directory: .*currentEpoch: found ""/,
    })
    // The caller of the start logs the error.
    assert.deepEqual(
      ensemble.log(1).lines.filter(({ level }) => level === 'fatal'),
      [],
    )
  })

  it('keeps the snapshot that it started from when newer ones are truncated', async (t) => {
    const { ensemble } = await startEnsemble(t, 'standaloneEnabled=false', ['participant'])
    const client = await ensemble.client(1)
    for (const path of ['/a', '/b', '/c']) assert.equal((await client.create(path, '')).err, 0)
    await ensemble.stop(1)
    for (const zxid of ['100000001', '100000002', '100000003']) {
      const path = join(ensemble.directory(1), `version-2/snapshot.${zxid}.gz`)
      writeFileSync(path, gzipSync('ZKSN').subarray(0, 15))
    }
    for (let starts = 0; starts < 2; starts++) {
      await ensemble.start(1)
      await ensemble.stop(1)
    }
  })

  it('reports why it cannot restart after its configuration file was removed', async (t) => {
    const ensemble = await createEnsemble(t, 'reconfigEnabled=true')
    await ensemble.start(1)
    await ensemble.stop(1)
    const config = ensemble.config(1)
    rmSync(join(ensemble.directory(1), 'zoo.cfg'))
    const options = { config, ensemble: config.ensemble!, log: new LineLog() }
    await assert.rejects(Server.start({ ...options, isLocked: true }), {
      code: 'RECOVERY_FAILED',
      exitCode: 3,
      message: /zoo\.cfg was removed after the configuration was read\. Restore the file\.$/,
    })
  })

  it('answers four-letter words after its program was replaced on disk', async (t) => {
    const ensemble = await createEnsemble(t)
    await ensemble.start(1)

    t.mock.method(fs, 'statSync', () => {
      throw new Error('ENOENT: no such file or directory')
    })
    exposeMocks(t)
    assert.equal(await fourLetterWord(ensemble.port(1), 'ruok'), 'imok')
  })

  it('keeps all sessions through a leader failover', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t)
    const client = await RawSession.open(ensemble.port(leader))
    assert.equal((await client.create('/a', 'kept')).err, 0)
    assert.equal((await client.create('/ephemeral', '', 1)).err, 0)
    await ensemble.stop(leader)
    await untilClosed(client)
    assert.notEqual(await ensemble.leader(), leader)
    const moved = await RawSession.open(ensemble.port(follower), client)
    assert.equal(moved.sessionId, client.sessionId)
    assert.equal(await moved.get('/a'), 'kept')
    assert.equal(await moved.get('/ephemeral'), '')
  })

  it('never blocks the event loop on an fsync of a log, snapshot or epoch', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t, 'snapCount=4')
    const syncs = watchSyncs(t)
    const client = await RawSession.open(ensemble.port(follower))
    for (let i = 0; i < 20; i++) assert.equal((await client.create(`/n${i}`, '')).err, 0)
    await ensemble.log(follower).until('SNAPSHOT_WRITTEN')
    await ensemble.stop(leader)
    await ensemble.leader()
    assert.equal((await client.create('/in-the-next-epoch', '')).err, 0)
    assert.deepEqual(syncs.blocking, [])
    assert.equal(syncs.directPaths.length > 0, process.platform === 'linux')
  })

  it('serves nobody without a quorum, and says so', async (t) => {
    const ensemble = await createEnsemble(t)
    await ensemble.startAll()
    await ensemble.stop(((await ensemble.leader()) % 3) + 1)
    // On a busy machine, it may already have lost a quorum in an earlier term.
    const leader = await ensemble.leader()
    const from = ensemble.log(leader).lines.length
    for (const id of ensemble.running) if (id !== leader) await ensemble.stop(id)
    await ensemble.log(leader).until('LEADER_WITHOUT_QUORUM', { from })
    assert.equal(
      await fourLetterWord(ensemble.port(leader), 'srvr'),
      'This ZooKeeper instance is not currently serving requests\n',
    )
    await assert.rejects(RawSession.open(ensemble.port(leader)), /closed at connect/)
  })

  it('shows its role in four-letter words', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t, '', [...threeVoters, 'observer'])
    const client = await ensemble.client(leader)
    assert.equal((await client.create('/a', 'x'.repeat(100))).err, 0)
    const mntr = await fourLetterWord(ensemble.port(leader), 'mntr')
    for (const line of [
      'server_state\tleader',
      'peer_state\tleading - broadcast',
      'quorum_size\t3',
      'learners\t3',
      'synced_followers\t2',
      'synced_non_voting_followers\t0',
      'synced_observers\t1',
    ])
      assert.ok(mntr.includes(`zk_${line}\n`), line)
    assert.match(
      await fourLetterWord(ensemble.port(leader), 'srvr'),
      /Proposal sizes last\/min\/max: \d+\/\d+\/\d+\n/,
    )
    assert.match(
      await fourLetterWord(ensemble.port(follower), 'mntr'),
      /zk_peer_state\tfollowing - broadcast\n/,
    )
    assert.match(
      await fourLetterWord(ensemble.port(follower), 'conf'),
      /\nserver\.4=127\.0\.0\.1:\d+:\d+:observer/,
    )
    // Only the leader knows when sessions expire.
    assert.match(
      await fourLetterWord(ensemble.port(leader), 'dump'),
      /^SessionTracker dump:\nSession Sets/,
    )
    assert.match(
      await fourLetterWord(ensemble.port(follower), 'dump'),
      /^SessionTracker dump:\nGlobal Sessions\(1\):\n0x[0-9a-f]+\t\d+ms\nephemeral nodes dump:\n/,
    )
  })

  it('resynchronizes a member that has lost its disk', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t)
    const client = await ensemble.client(leader)
    for (let i = 0; i < 100; i++) assert.equal((await client.create(`/n${i}`, `${i}`)).err, 0)
    await ensemble.stop(follower)
    ensemble.wipe(follower)
    assert.equal((await client.create('/meanwhile', 'yes')).err, 0)
    await ensemble.start(follower)
    await ensemble.log(follower).until('TERM_STARTED')
    const rejoined = await RawSession.open(ensemble.port(follower))
    assert.equal(await rejoined.get('/n99'), '99')
    assert.equal(await rejoined.get('/meanwhile'), 'yes')
  })

  it('has observers, which serve reads and forward writes', async (t) => {
    const { ensemble } = await startEnsemble(t, '', [...threeVoters, 'observer'])
    assert.match(await fourLetterWord(ensemble.port(4), 'srvr'), /Mode: observer/)
    const client = await ensemble.client(4)
    assert.equal((await client.create('/a', 'through an observer')).err, 0)
    assert.equal(await client.get('/a'), 'through an observer')
  })

  it('moves an observer to another follower when its observer master stops', async (t) => {
    const roles = [...threeVoters, 'observer']
    const port = await freePort()
    const settings = `observerMasterPort=${port}`
    // All voters use the same port, so each needs its own address.
    const { ensemble, leader } = await startEnsemble(t, settings, roles, (id) => `127.0.0.${id}`)
    const first = await masterOf(ensemble.port(4))
    const client = await RawSession.open(ensemble.port(4))
    assert.equal((await client.create('/ephemeral', 'kept', 1)).err, 0)
    await client.sync('/')
    await ensemble.stop(first)
    await untilClosed(client)
    await ensemble.leader()
    const second = await masterOf(ensemble.port(4))
    const moved = await RawSession.open(ensemble.port(4), client)
    await moved.sync('/')
    assert.equal(await moved.get('/ephemeral'), 'kept')
    assert.equal(new Set([leader, first, second]).size, 3)
    assert.match(await fourLetterWord(ensemble.port(second), 'mntr'), /^zk_synced_observers\t1$/m)
  })

  it('warns on every member about a subtree above its soft quota', async (t) => {
    const ensemble = await createEnsemble(t)
    await ensemble.startAll()
    const client = await ensemble.client(await ensemble.leader())
    const nodes = [
      ['/q', ''],
      ['/zookeeper/quota/q', ''],
      ['/zookeeper/quota/q/zookeeper_limits', 'count=1,bytes=-1'],
      ['/zookeeper/quota/q/zookeeper_stats', 'count=1,bytes=0'],
      ['/q/a', ''],
      ['/q/b', ''],
    ]
    for (const [path, data] of nodes) assert.equal((await client.create(path, data)).err, 0, path)
    for (const id of ensemble.ids)
      assert.match((await ensemble.log(id).until('SOFT_QUOTA_EXCEEDED')).message, /\/q/)
  })

  it('moves its ports when a reconfiguration moves its addresses, and keeps them after a restart', async (t) => {
    const settings = 'reconfigEnabled=true\nskipACL=yes'
    const { ensemble } = await startEnsemble(t, settings)
    const [quorum, election, client1] = await freePorts(3)
    const line = `server.1=127.0.0.1:${quorum}:${election}:participant;127.0.0.1:${client1}`
    const client = await ensemble.client(2)
    assert.equal(await client.reconfigure(line), 0)
    await ensemble.log(1).until('PORTS_MOVED')
    const moved = await RawSession.open(client1)
    assert.equal((await moved.create('/a', 'at the new address')).err, 0)
    // Its peers must dial the new address.
    await ensemble.stop(2)
    await ensemble.stop(3)
    await ensemble.start(3)
    await ensemble.leader()
    const again = await RawSession.open(client1)
    await again.sync('/')
    assert.equal(await again.get('/a'), 'at the new address')
    await ensemble.stop(1)
    await ensemble.start(1)
    await ensemble.leader()
    assert.equal(ensemble.port(1), client1)
  })

  it('stops even if an fsync fails during the shutdown', async (t) => {
    const ensemble = await createEnsemble(t)
    const disk = new HeldDisk()
    await ensemble.start(1, disk.machine)
    await ensemble.start(2)
    await ensemble.start(3)
    const leader = await ensemble.leader()
    const client = await ensemble.client(leader === 2 ? 2 : 3)
    const held = disk.hold()
    client.sendCreate('/a', 'not on every disk')
    await held
    const stopped = ensemble.stop(1)
    // After this iteration, the shutdown is waiting for the fsync.
    await new Promise((resolve) => setImmediate(resolve))
    disk.failHeld()
    await stopped
  })

  it('leaves no timer when its disk fails as it becomes the sole leader', async (t) => {
    const ensemble = await createEnsemble(t, 'standaloneEnabled=false', ['participant'])
    await ensemble.start(1)
    await ensemble.leader()
    await ensemble.stop(1)
    const config = ensemble.config(1)

    const options = { config, ensemble: config.ensemble!, log: new LineLog() }
    const timers = await timersLeftBy(async () => {
      const server = await Server.start({ ...options, isLocked: true, machine: withoutNewEpochs })
      assert.equal((await server.failure).code, 'LOG_WRITE_FAILED')
      await server.stop()
    })
    assert.deepEqual(timers, [])
  })

  it('closes its log when another write finds the disk full, to free the preallocated space', async (t) => {
    const ensemble = await createEnsemble(t, '', ['participant', 'participant'])
    const openLogs = new Set<object>()
    const full = Promise.withResolvers<void>()
    let isFull = false
    const machine = machineThatOpens((path, open) => {
      if (isFull && path.endsWith('Epoch.tmp')) {
        full.resolve()
        throw Object.assign(new Error('no space left'), { code: 'ENOSPC' })
      }
      const file = open()
      const close = file.close.bind(file)
      if (path.includes('/log.')) openLogs.add(file)
      file.close = () => {
        openLogs.delete(file)
        close()
      }
      return file
    })
    // A prepared epoch would need no space.
    const spare = join(ensemble.directory(1), 'version-2/acceptedEpoch.next.tmp')
    fs.mkdirSync(spare, { recursive: true })
    await ensemble.start(1, { ...machine, freeBytes: async () => 0 })
    await ensemble.start(2)
    await ensemble.leader()
    const client = await ensemble.client(1)
    await client.create('/a', '')
    assert.equal(openLogs.size, 1)
    isFull = true
    await ensemble.stop(2)
    await ensemble.start(2)
    await full.promise
    await ensemble.stop(1)
    assert.equal(openLogs.size, 0)
  })

  it('purges old snapshots while its disk is full', async (t) => {
    const ensemble = await createEnsemble(t)
    await ensemble.start(1)
    await ensemble.stop(1)
    const snapshot = join(ensemble.directory(1), 'version-2/snapshot.')
    for (const zxid of [1, 2, 3]) copyFileSync(`${snapshot}0`, `${snapshot}${zxid}`)
    const config = ensemble.config(1)
    const log = new LineLog()
    const options = { config, ensemble: config.ensemble!, log, isDiskless: true }
    const server = await Server.start({ ...options, isLocked: true })
    await server.stop()
    assert.deepEqual(log.lines.find(({ code }) => code === 'PURGED')?.fields, {
      files: ['snapshot.0'],
    })
  })

  it('is not ready while it observes because its disk is full', async (t) => {
    const { ensemble } = await startEnsemble(t)
    await ensemble.stop(1)
    const config = ensemble.config(1)
    const options = { config, ensemble: config.ensemble!, log: new LineLog(), isDiskless: true }
    const server = await Server.start({ ...options, isLocked: true })
    t.after(() => server.stop())
    await until(() => server.mode === 'observer')
    assert.match(await fourLetterWord(server.port, 'srvr'), /^Not ready: DISK_FULL$/m)
  })

  it('refuses clients on the leader with leaderServes=no', async (t) => {
    const { ensemble, leader, follower } = await startEnsemble(t, 'leaderServes=no')
    await assert.rejects(RawSession.open(ensemble.port(leader)), /closed at connect/)
    const client = await ensemble.client(follower)
    assert.equal((await client.create('/a', 'through a follower')).err, 0)
    // Clients of a read-only server move to a server that answers "rw".
    assert.equal(await fourLetterWord(ensemble.port(leader), 'isro'), 'null')
    assert.equal(await fourLetterWord(ensemble.port(follower), 'isro'), 'rw')
  })

  it('keeps its data through a restart of all members', async (t) => {
    const { ensemble, leader } = await startEnsemble(t)
    const client = await ensemble.client(leader)
    assert.equal((await client.create('/a', 'kept')).err, 0)
    await ensemble.stopAll()
    await ensemble.startAll()
    await ensemble.leader()
    for (const id of ensemble.ids) {
      assert.ok((await ensemble.log(id).until('RECOVERED')).fields)
      const again = await RawSession.open(ensemble.port(id))
      await again.sync('/')
      assert.equal(await again.get('/a'), 'kept')
    }
  })
})
