/** Whole ensembles in this process, over real sockets and files. */
import assert from 'node:assert/strict'
import fs, { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { resolveConfig } from '../../src/config/server-config.ts'
import { Server } from '../../src/server.ts'
import { type Machine, thisMachine } from '../../src/machine.ts'
import { LineLog } from '../line-log.ts'
import { until } from '../partitions/placed-units.ts'
import { ask, RawClient } from '../raw-client.ts'
import { watchSyncs } from '../watched-syncs.ts'
import { HeldDisk } from './held-disk.ts'
import { freePorts } from '../../../../harness/ports.ts'
import { TestEnsemble } from './test-ensemble.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-ensemble-'))
after(() => rmSync(root, { recursive: true }))

const ensembles: TestEnsemble[] = []
const clients: RawClient[] = []
afterEach(async () => {
  for (const client of clients.splice(0)) client.end()
  for (const ensemble of ensembles.splice(0)) await ensemble.stopAll()
})

const threeVoters = ['participant', 'participant', 'participant']

async function create(name: string, roles: readonly string[] = threeVoters, settings = '') {
  const ensemble = await TestEnsemble.create(join(root, name), roles, settings)
  ensembles.push(ensemble)
  return ensemble
}

async function open(port: number, options: Parameters<typeof RawClient.open>[1] = {}) {
  const opened = await RawClient.open(port, options)
  clients.push(opened.client)
  return opened
}

/** Who serves an observer, as it says itself. */
async function masterOf(port: number): Promise<number> {
  return Number(/^zk_observer_master_id\t(\d+)$/m.exec(await ask(port, 'mntr'))?.[1])
}

function countTimers(): number {
  return process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length
}

const withoutNewEpochs: Machine = {
  ...thisMachine,
  openDisk(options) {
    const disk = thisMachine.openDisk(options)
    const openForWrite = disk.openForWrite.bind(disk)
    disk.openForWrite = (path, how) => {
      if (path.endsWith('Epoch.tmp')) throw new Error('EROFS: read-only file system')
      return openForWrite(path, how)
    }
    return disk
  },
}

describe('Server in an ensemble', () => {
  it('elects a leader, and a write through any member is read through every other', async () => {
    const ensemble = await create('writes')
    await ensemble.startAll()
    const leader = await ensemble.leader()
    assert.notEqual(leader, undefined)
    const opened = await Promise.all(ensemble.ids.map((id) => open(ensemble.port(id))))
    for (const [index, { client }] of opened.entries()) {
      assert.equal((await client.create(`/by${index}`, `value ${index}`)).err, 0)
      for (const other of opened) {
        await other.client.sync('/')
        assert.equal(await other.client.get(`/by${index}`), `value ${index}`)
      }
    }
  })

  it('does not start from files it cannot read', async () => {
    const ensemble = await create('damaged')
    await ensemble.start(1)
    await ensemble.stop(1)
    writeFileSync(join(root, 'damaged/server1/version-2/currentEpoch'), '')
    await assert.rejects(ensemble.start(1), {
      code: 'RECOVERY_FAILED',
      exitCode: 3,
      message: /^the server cannot start from its data directory: .*currentEpoch: found ""/,
    })
    // Who starts it tells why it does not.
    assert.deepEqual(
      ensemble.log(1).lines.filter(({ level }) => level === 'fatal'),
      [],
    )
  })

  it('keeps the snapshot that it started from when newer ones only look whole', async () => {
    const ensemble = await create('truncated', ['participant'], 'standaloneEnabled=false')
    await ensemble.startAll()
    await ensemble.leader()
    const { client } = await open(ensemble.port(1))
    for (const path of ['/a', '/b', '/c']) assert.equal((await client.create(path, '')).err, 0)
    await ensemble.stop(1)
    for (const zxid of ['100000001', '100000002', '100000003']) {
      const path = join(root, `truncated/server1/version-2/snapshot.${zxid}.gz`)
      writeFileSync(path, gzipSync('ZKSN').subarray(0, 15))
    }
    for (let starts = 0; starts < 2; starts++) {
      await ensemble.start(1)
      await ensemble.stop(1)
    }
  })

  it('says why it cannot come back when its configuration has been removed meanwhile', async () => {
    const ensemble = await create('unconfigured', threeVoters, 'reconfigEnabled=true')
    await ensemble.start(1)
    await ensemble.stop(1)
    const path = join(root, 'unconfigured/server1/zoo.cfg')
    const { config } = resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
    rmSync(path)
    const options = { config, ensemble: config.ensemble!, log: new LineLog() }
    await assert.rejects(Server.start({ ...options, isLocked: true }), {
      code: 'RECOVERY_FAILED',
      exitCode: 3,
      message: /zoo\.cfg was removed after the configuration was read\. Restore the file\.$/,
    })
  })

  it('answers words though its program has been replaced on disk since it started', async (context) => {
    const ensemble = await create('upgraded')
    await ensemble.start(1)
    context.after(() => {
      context.mock.restoreAll()
      syncBuiltinESMExports()
    })
    context.mock.method(fs, 'statSync', () => {
      throw new Error('ENOENT: no such file or directory')
    })
    syncBuiltinESMExports()
    assert.equal(await ask(ensemble.port(1), 'ruok'), 'imok')
  })

  it('goes on when its leader stops, with every session', async () => {
    const ensemble = await create('failover')
    await ensemble.startAll()
    const leader = await ensemble.leader()
    const [follower] = ensemble.running.filter((id) => id !== leader)
    const { client, session } = await open(ensemble.port(leader))
    assert.equal((await client.create('/a', 'kept')).err, 0)
    assert.equal((await client.create('/ephemeral', '', 1)).err, 0)
    await ensemble.stop(leader)
    await client.closed()
    assert.notEqual(await ensemble.leader(), leader)
    const moved = await open(ensemble.port(follower), { session })
    assert.equal(moved.session.sessionId, session.sessionId)
    assert.equal(await moved.client.get('/a'), 'kept')
    assert.equal(await moved.client.get('/ephemeral'), '')
  })

  it('waits for no disk on its event loop, through new log files, snapshots and epochs', async (context) => {
    const ensemble = await create('unheld', threeVoters, 'snapCount=4')
    await ensemble.startAll()
    const leader = await ensemble.leader()
    const syncs = watchSyncs(context)
    const [follower] = ensemble.running.filter((id) => id !== leader)
    const { client, session } = await open(ensemble.port(follower))
    for (let i = 0; i < 20; i++) assert.equal((await client.create(`/n${i}`, '')).err, 0)
    await ensemble.log(follower).until('SNAPSHOT_WRITTEN')
    await ensemble.stop(leader)
    await client.closed()
    await ensemble.leader()
    const { client: moved } = await open(ensemble.port(follower), { session })
    assert.equal((await moved.create('/in-the-next-epoch', '')).err, 0)
    assert.deepEqual(syncs.blocking, [])
    assert.equal(syncs.directPaths.length > 0, process.platform === 'linux')
  })

  it('serves nobody without a quorum, and says so', async () => {
    const ensemble = await create('minority')
    await ensemble.startAll()
    await ensemble.stop(((await ensemble.leader()) % 3) + 1)
    // On a busy machine it may have led before, without a quorum as well.
    const leader = await ensemble.leader()
    const from = ensemble.log(leader).lines.length
    for (const id of ensemble.running) if (id !== leader) await ensemble.stop(id)
    await ensemble.log(leader).until('LEADER_WITHOUT_QUORUM', { from })
    assert.equal(
      await ask(ensemble.port(leader), 'srvr'),
      'This ZooKeeper instance is not currently serving requests\n',
    )
    await assert.rejects(RawClient.open(ensemble.port(leader)), /closed the connection/)
  })

  it('shows its part in the ensemble to four-letter words', async () => {
    const ensemble = await create('shown', [...threeVoters, 'observer'])
    await ensemble.startAll()
    const leader = await ensemble.leader()
    const { client } = await open(ensemble.port(leader))
    assert.equal((await client.create('/a', 'x'.repeat(100))).err, 0)
    const mntr = await ask(ensemble.port(leader), 'mntr')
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
      await ask(ensemble.port(leader), 'srvr'),
      /Proposal sizes last\/min\/max: \d+\/\d+\/\d+\n/,
    )
    const [follower] = ensemble.running.filter((id) => id !== leader)
    assert.match(
      await ask(ensemble.port(follower), 'mntr'),
      /zk_peer_state\tfollowing - broadcast\n/,
    )
    assert.match(
      await ask(ensemble.port(follower), 'conf'),
      /\nserver\.4=127\.0\.0\.1:\d+:\d+:observer/,
    )
    // Only the leader knows when sessions expire.
    assert.match(await ask(ensemble.port(leader), 'dump'), /^SessionTracker dump:\nSession Sets/)
    assert.match(
      await ask(ensemble.port(follower), 'dump'),
      /^SessionTracker dump:\nGlobal Sessions\(1\):\n0x[0-9a-f]+\t\d+ms\nephemeral nodes dump:\n/,
    )
  })

  it('takes a member back that has lost its disk', async () => {
    const ensemble = await create('wiped')
    await ensemble.startAll()
    const leader = await ensemble.leader()
    const [follower] = ensemble.running.filter((id) => id !== leader)
    const { client } = await open(ensemble.port(leader))
    for (let i = 0; i < 100; i++) assert.equal((await client.create(`/n${i}`, `${i}`)).err, 0)
    await ensemble.stop(follower)
    ensemble.wipe(follower)
    assert.equal((await client.create('/meanwhile', 'yes')).err, 0)
    await ensemble.start(follower)
    await ensemble.log(follower).until('TERM_STARTED')
    const rejoined = await open(ensemble.port(follower))
    assert.equal(await rejoined.client.get('/n99'), '99')
    assert.equal(await rejoined.client.get('/meanwhile'), 'yes')
  })

  it('has observers, which serve reads and forward writes', async () => {
    const ensemble = await create('observed', [...threeVoters, 'observer'])
    await ensemble.startAll()
    await ensemble.leader()
    assert.match(await ask(ensemble.port(4), 'srvr'), /Mode: observer/)
    const { client } = await open(ensemble.port(4))
    assert.equal((await client.create('/a', 'through an observer')).err, 0)
    assert.equal(await client.get('/a'), 'through an observer')
  })

  it('has observers that a follower serves, and another one when that is lost', async () => {
    const roles = [...threeVoters, 'observer']
    const [port] = await freePorts(1)
    const settings = `observerMasterPort=${port}`
    // One port for all of them, each on a machine of its own.
    const ensemble = await TestEnsemble.create(
      join(root, 'masters'),
      roles,
      settings,
      (id) => `127.0.0.${id}`,
    )
    ensembles.push(ensemble)
    await ensemble.startAll()
    const leader = await ensemble.leader()
    const first = await masterOf(ensemble.port(4))
    const { client, session } = await open(ensemble.port(4))
    assert.equal((await client.create('/ephemeral', 'kept', 1)).err, 0)
    await client.sync('/')
    await ensemble.stop(first)
    await client.closed()
    await ensemble.leader()
    const second = await masterOf(ensemble.port(4))
    const moved = await open(ensemble.port(4), { session })
    await moved.client.sync('/')
    assert.equal(await moved.client.get('/ephemeral'), 'kept')
    assert.equal(new Set([leader, first, second]).size, 3)
    assert.match(await ask(ensemble.port(second), 'mntr'), /^zk_synced_observers\t1$/m)
  })

  it('tells on every member of a subtree that is above its soft quota', async () => {
    const ensemble = await create('quota')
    await ensemble.startAll()
    const { client } = await open(ensemble.port(await ensemble.leader()))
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

  it('moves its ports when a reconfiguration moves its addresses, and keeps them after a restart', async () => {
    const settings = 'reconfigEnabled=true\nskipACL=yes'
    const ensemble = await create('moved', threeVoters, settings)
    await ensemble.startAll()
    await ensemble.leader()
    const [quorum, election, client1] = await freePorts(3)
    const line = `server.1=127.0.0.1:${quorum}:${election}:participant;127.0.0.1:${client1}`
    const { client } = await open(ensemble.port(2))
    assert.equal(await client.reconfigure(line), 0)
    await ensemble.log(1).until('PORTS_MOVED')
    const moved = await open(client1)
    assert.equal((await moved.client.create('/a', 'at the new address')).err, 0)
    // Its peers find it where it is now.
    await ensemble.stop(2)
    await ensemble.stop(3)
    await ensemble.start(3)
    await ensemble.leader()
    const again = await open(client1)
    await again.client.sync('/')
    assert.equal(await again.client.get('/a'), 'at the new address')
    await ensemble.stop(1)
    await ensemble.start(1)
    await ensemble.leader()
    assert.equal(ensemble.port(1), client1)
  })

  it('stops though its disk fails meanwhile', async () => {
    const ensemble = await create('failing')
    const disk = new HeldDisk()
    await ensemble.start(1, disk.machine)
    await ensemble.start(2)
    await ensemble.start(3)
    const leader = await ensemble.leader()
    const { client } = await open(ensemble.port(leader === 2 ? 2 : 3))
    const held = disk.hold()
    client.requestCreate('/a', 'not on every disk')
    await held
    const stopped = ensemble.stop(1)
    // It waits for the sync by now.
    await new Promise((resolve) => setImmediate(resolve))
    disk.failHeld()
    await stopped
  })

  it('leaves no timer behind when it leads at once, and its disk fails at that', async () => {
    const ensemble = await create('unwritable', ['participant'], 'standaloneEnabled=false')
    await ensemble.start(1)
    await ensemble.leader()
    await ensemble.stop(1)
    const path = join(root, 'unwritable/server1/zoo.cfg')
    const { config } = resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
    const timersBefore = countTimers()
    const options = { config, ensemble: config.ensemble!, log: new LineLog() }
    const server = await Server.start({ ...options, isLocked: true, machine: withoutNewEpochs })
    assert.equal((await server.failure).code, 'LOG_WRITE_FAILED')
    await server.stop()
    assert.equal(countTimers(), timersBefore)
  })

  it('closes its log when something else finds the disk full: its room is taken while it is open', async () => {
    const ensemble = await create('left', ['participant', 'participant'])
    const openLogs = new Set<object>()
    const full = Promise.withResolvers<void>()
    let isFull = false
    const openDisk: Machine['openDisk'] = (options) => {
      const disk = thisMachine.openDisk(options)
      const openForWrite = disk.openForWrite.bind(disk)
      disk.openForWrite = (path, how) => {
        if (isFull && path.endsWith('Epoch.tmp')) {
          full.resolve()
          throw Object.assign(new Error('no space left'), { code: 'ENOSPC' })
        }
        const file = openForWrite(path, how)
        const close = file.close.bind(file)
        if (path.includes('/log.')) openLogs.add(file)
        file.close = () => {
          openLogs.delete(file)
          close()
        }
        return file
      }
      return disk
    }
    await ensemble.start(1, { ...thisMachine, freeBytes: async () => 0, openDisk })
    await ensemble.start(2)
    await ensemble.leader()
    const { client } = await open(ensemble.port(1))
    await client.create('/a', '')
    assert.equal(openLogs.size, 1)
    isFull = true
    await ensemble.stop(2)
    await ensemble.start(2)
    await full.promise
    await ensemble.stop(1)
    assert.equal(openLogs.size, 0)
  })

  it('purges old snapshots also when it has to go on without its full disk', async () => {
    const ensemble = await create('full')
    await ensemble.start(1)
    await ensemble.stop(1)
    const directory = join(root, 'full/server1')
    const snapshot = join(directory, 'version-2/snapshot.')
    for (const zxid of [1, 2, 3]) copyFileSync(`${snapshot}0`, `${snapshot}${zxid}`)
    const path = join(directory, 'zoo.cfg')
    const { config } = resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
    const log = new LineLog()
    const options = { config, ensemble: config.ensemble!, log, isDiskless: true }
    const server = await Server.start({ ...options, isLocked: true })
    await server.stop()
    assert.deepEqual(log.lines.find(({ code }) => code === 'PURGED')?.fields, {
      files: ['snapshot.0'],
    })
  })

  it('is not ready while it observes because its disk is full', async (t) => {
    const ensemble = await create('voteless')
    await ensemble.startAll()
    await ensemble.leader()
    await ensemble.stop(1)
    const path = join(root, 'voteless/server1/zoo.cfg')
    const { config } = resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
    const options = { config, ensemble: config.ensemble!, log: new LineLog(), isDiskless: true }
    const server = await Server.start({ ...options, isLocked: true })
    t.after(() => server.stop())
    await until(() => server.mode === 'observer')
    assert.match(await ask(server.port, 'srvr'), /^Not ready: DISK_FULL$/m)
  })

  it('turns clients away from a leader that is not to serve any', async () => {
    const ensemble = await create('unserved', threeVoters, 'leaderServes=no')
    await ensemble.startAll()
    const leader = await ensemble.leader()
    await assert.rejects(RawClient.open(ensemble.port(leader)), /closed the connection/)
    const [follower] = ensemble.running.filter((id) => id !== leader)
    const { client } = await open(ensemble.port(follower))
    assert.equal((await client.create('/a', 'through a follower')).err, 0)
    // Clients of a read-only server go where this says "rw".
    assert.equal(await ask(ensemble.port(leader), 'isro'), 'null')
    assert.equal(await ask(ensemble.port(follower), 'isro'), 'rw')
  })

  it('finds all of its data when all of it was stopped', async () => {
    const ensemble = await create('restarted')
    await ensemble.startAll()
    const leader = await ensemble.leader()
    const { client } = await open(ensemble.port(leader))
    assert.equal((await client.create('/a', 'kept')).err, 0)
    await ensemble.stopAll()
    await ensemble.startAll()
    await ensemble.leader()
    for (const id of ensemble.ids) {
      assert.ok((await ensemble.log(id).until('RECOVERED')).fields)
      const again = await open(ensemble.port(id))
      await again.client.sync('/')
      assert.equal(await again.client.get('/a'), 'kept')
    }
  })
})
