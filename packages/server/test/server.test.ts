/** A whole server in this process, over real sockets and files. */
import assert from 'node:assert/strict'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, it, type TestContext } from 'node:test'
import { gzipSync } from 'node:zlib'
import { fourLetterWords } from '@quorate/config/admin/words'
import {
  formatHardState,
  hardStateFileName,
  memberHardState,
} from '@quorate/consensus/engine/hard-state'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { type Machine, thisMachine } from '../src/machine.ts'
import { blockFor, startStandalone, temporaryDirectory, untilClosed } from './server-fixture.ts'
import { RawSession } from '../../../harness/raw-session.ts'
import { until } from '../../../harness/wait.ts'
import { fourLetterWord } from '../../../harness/four-letter-words.ts'

const root = temporaryDirectory()

function start(t: TestContext, name: string, lines = '') {
  return startStandalone(t, `tickTime=200\n${lines}`, { dataDir: join(root, name) })
}

describe('Server', () => {
  it('refuses the data directory of a Raft member', async (t) => {
    const folder = join(root, 'raft', 'version-2')
    await (await start(t, 'raft')).server.stop()
    const state = memberHardState({ engine: 'raft', clusterId: '0123456789abcdef', epoch: 1 })
    writeFileSync(join(folder, hardStateFileName), formatHardState(state))
    await assert.rejects(start(t, 'raft'), { code: 'DATA_ENGINE_MISMATCH' })
  })

  it('shows no trace of an ensemble in its files, log or metrics when it is standalone', async (t) => {
    const { port, log } = await start(t, 'no-ensemble')
    assert.match(await fourLetterWord(port, 'mntr'), /zk_cnt_fsynctime\t0\n/)
    await RawSession.open(port)
    const names = readdirSync(join(root, 'no-ensemble', 'version-2'))
    assert.deepEqual(names.filter((name) => !name.startsWith('quorate.')).toSorted(), [
      'log.1',
      'snapshot.0',
    ])
    assert.equal((await log.until('RECOVERED')).fields?.['replayedCount'], 0)
    assert.ok(!log.lines.some(({ code }) => code === 'TERM_STARTED'))
    const metrics = await fourLetterWord(port, 'mntr')
    assert.match(metrics, /zk_looking_count\t0\n/)
    assert.match(metrics, /zk_outstanding_changes_queued\t/)
  })

  it('closes connections beyond the connection throttle without a reply', async (t) => {
    const { port, log } = await start(
      t,
      'throttled',
      'connection_throttle_tokens=1\nconnection_throttle_fill_time=100000000\n',
    )
    await RawSession.open(port)
    await assert.rejects(RawSession.open(port), /closed at connect/)
    assert.match((await log.until('CONNECT_REFUSED')).message, /connection_throttle_tokens/)
    assert.match(await fourLetterWord(port, 'mntr'), /zk_connection_rejected\t1\n/)
  })

  it('prints no configured secret in any four-letter word', async (t) => {
    const secrets = [
      'ssl.keyStore.password=hunter2',
      'DigestAuthenticationProvider.superDigest=super:hunter2hunter2hunter2hunter=',
    ]
    const { port } = await start(t, 'secrets', secrets.join('\n'))
    await RawSession.open(port)
    for (const word of fourLetterWords.filter((each) => each !== 'stmk'))
      assert.doesNotMatch(await fourLetterWord(port, word), /hunter2/, word)
  })

  it('does not count its snapshot files as zk_snap_count', async (t) => {
    const { port, log } = await start(t, 'snap-count', 'snapCount=4\n')
    const client = await RawSession.open(port)
    for (let i = 0; i < 5; i++) await client.create(`/n${i}`, '')
    await log.until('SNAPSHOT_WRITTEN')
    assert.match(
      await fourLetterWord(port, 'mntr'),
      /zk_snap_count\t0\n.*zk_cnt_snapshottime\t[1-9]/s,
    )
  })

  it('opens sessions, writes, reads, and answers words about it', async (t) => {
    const { port } = await start(t, 'basic')
    const client = await RawSession.open(port, { timeOut: 60_000 })
    assert.equal(client.timeOut, 4_000)
    assert.equal((await client.create('/a', 'hello')).err, 0)
    assert.equal(await client.get('/a'), 'hello')
    assert.equal(await client.get('/b'), -101)
    const srvr = await fourLetterWord(port, 'srvr')
    assert.match(srvr, /^Zookeeper version: 3\.9\.7-quorate-.*\n/)
    assert.match(srvr, /\nConnections: 2\n.*\nZxid: 0x2\nMode: standalone\nNode count: 6\n$/s)
    assert.match(
      await fourLetterWord(port, 'cons'),
      new RegExp(`sid=0x${client.sessionId.toString(16)},lop=GETD`),
    )
    assert.match(await fourLetterWord(port, 'mntr'), /\nzk_cnt_fsynctime\t[1-9]/)
    assert.match(await fourLetterWord(port, 'conf'), new RegExp(`^clientPort=${port}\n`))
  })

  it('keeps the snapshot that it started from when newer ones are truncated', async (t) => {
    const first = await start(t, 'truncated')
    const client = await RawSession.open(first.port)
    for (const path of ['/a', '/b', '/c']) assert.equal((await client.create(path, '')).err, 0)
    await first.server.stop()
    // Apache ZooKeeper leaves such compressed snapshots on a full disk.
    for (const zxid of [1, 2, 3]) {
      const path = join(root, `truncated/version-2/snapshot.${zxid}.gz`)
      writeFileSync(path, gzipSync('ZKSN').subarray(0, 15))
    }
    for (let starts = 0; starts < 2; starts++) {
      const { server, log } = await start(t, 'truncated')
      assert.equal(log.lines.filter(({ code }) => code === 'SNAPSHOT_SKIPPED').length, 3)
      await server.stop()
    }
  })

  it('starts again though dataLogDir is another name of its data directory', async (t) => {
    mkdirSync(join(root, 'named'))
    symlinkSync('named', join(root, 'alias'))
    const lines = `dataLogDir=${join(root, 'alias')}\n`
    const first = await start(t, 'named', lines)
    const client = await RawSession.open(first.port)
    assert.equal((await client.create('/kept', '')).err, 0)
    await first.server.stop()
    const second = await start(t, 'named', lines)
    assert.equal(await (await RawSession.open(second.port)).get('/kept'), '')
  })

  it('reports the size of its directories even if a file in them cannot be opened', async (t) => {
    const { port } = await start(t, 'unreadable')
    // This imitates a file that is removed between listing the directory and opening the file.
    symlinkSync('nowhere', join(root, 'unreadable/version-2/snapshot.7'))
    assert.match(await fourLetterWord(port, 'dirs'), /^datadir_size: [1-9]/)
    assert.match(await fourLetterWord(port, 'conf'), /\ndataDirSize=[1-9]/)
  })

  it('answers pipelined requests in order', async (t) => {
    const { port } = await start(t, 'pipeline')
    const client = await RawSession.open(port)
    const sent: number[] = []
    for (let i = 0; i < 50; i++) {
      client.client.sendRequest(Xid.ping, OpCode.ping)
      sent.push(Xid.ping, client.sendCreate(`/n${i}`))
    }
    for (const xid of sent) assert.equal((await client.reply()).xid, xid)
    assert.equal(await client.get('/n49'), '')
  })

  it('counts what it replayed towards the next snapshot', async (t) => {
    const first = await start(t, 'replayed')
    const client = await RawSession.open(first.port)
    await client.create('/a', 'x')
    await client.create('/b', 'x')
    await first.server.stop()
    const second = await start(t, 'replayed', 'snapCount=4')
    await RawSession.open(second.port)
    await second.log.until('SNAPSHOT_WRITTEN')
  })

  it('purges as soon as it runs', async (t) => {
    const first = await start(t, 'purged')
    await first.server.stop()
    const folder = join(root, 'purged/version-2')
    for (const zxid of [1, 2, 3])
      copyFileSync(join(folder, 'snapshot.0'), join(folder, `snapshot.${zxid}`))
    const second = await start(t, 'purged', 'autopurge.purgeInterval=1')
    assert.deepEqual((await second.log.until('PURGED')).fields?.['files'], ['snapshot.0'])
  })

  it('has everything again after a restart, sessions and their ephemerals too', async (t) => {
    const first = await start(t, 'restart')
    const client = await RawSession.open(first.port)
    await client.create('/kept', 'x')
    await client.create('/ephemeral', '', 1)
    await first.server.stop()
    await untilClosed(client)
    const second = await start(t, 'restart')
    assert.equal((await second.log.until('RECOVERED')).fields?.['replayedCount'], 3)
    const again = await RawSession.open(second.port, client)
    assert.equal(again.sessionId, client.sessionId)
    assert.equal(await again.get('/kept'), 'x')
    assert.equal(await again.get('/ephemeral'), '')
  })

  it('expires a silent session', async (t) => {
    const { port, log } = await start(t, 'expiry')
    const silent = await RawSession.open(port, { timeOut: 1 })
    assert.equal(silent.timeOut, 400)
    await silent.create('/gone', '', 1)
    const client = await RawSession.open(port, { timeOut: 4_000 })
    assert.equal(await client.get('/gone'), '')
    await log.until('SESSION_EXPIRED')
    await untilClosed(silent)
    assert.equal(await client.get('/gone'), -101)
  })

  it('reads what clients sent during a process stall before it expires sessions', async (t) => {
    const { port, log } = await start(t, 'stall')
    const client = await RawSession.open(port, { timeOut: 400 })
    client.client.sendRequest(Xid.ping, OpCode.ping)
    // Longer than the session may be silent: the ping lies in the socket while the timer falls due.
    blockFor(1_500)
    await client.reply()
    await log.until('PROCESS_STALLED')
    assert.equal((await client.create('/alive', '')).err, 0)
    assert.ok(!log.lines.some((line) => line.code === 'SESSION_EXPIRED'))
  })

  it('takes snapshots while it serves, rolls the log, and purges', async (t) => {
    const { port, log, server } = await start(
      t,
      'snapshots',
      'snapCount=20\nautopurge.purgeInterval=50ms\n',
    )
    const client = await RawSession.open(port)
    let count = 0
    const folder = join(root, 'snapshots/version-2')
    while (!log.lines.some((line) => line.code === 'PURGED')) {
      assert.equal((await client.create(`/n${count++}`, 'x'.repeat(100))).err, 0)
    }
    const names = readdirSync(folder)
    assert.ok(names.filter((name) => name.startsWith('snapshot.')).length >= 3)
    assert.ok(!names.includes('snapshot.0'))
    await server.stop()
    const second = await start(t, 'snapshots')
    const again = await RawSession.open(second.port)
    for (const at of [0, count - 1])
      assert.equal((await again.get(`/n${at}`)).toString().length, 100)
  })

  it('retains changes across a restart, reports their size, and removes them when they are turned off', async (t) => {
    const first = await start(t, 'changes')
    assert.equal((await (await RawSession.open(first.port)).create('/a', 'retained')).err, 0)
    await first.server.stop()
    const figures = ({ server }: typeof first): Map<string, string> =>
      new Map(server.parts.core.inspection.metrics())
    const second = await start(t, 'changes')
    assert.ok(Number(figures(second).get('quorate_history_disk_bytes')) > 0)
    await second.server.stop()
    const third = await start(t, 'changes', 'quorate.history.maxSizeMb=0\n')
    assert.equal(figures(third).has('quorate_history_disk_bytes'), false)
    await until(() => readdirSync(join(root, 'changes/changes')).length === 0)
  })

  for (const [name, settings, purges] of [
    ['purges early when old files reach the size limit', 'quorate.purgeSizeMb=1', true],
    ['keeps old files below the size limit', 'quorate.purgeSizeMb=1024', false],
    ['keeps old files when the size limit is 0', 'quorate.purgeSizeMb=0', false],
    [
      'keeps old files of any size when purging is off',
      'quorate.purgeSizeMb=1\nautopurge.purgeInterval=0',
      false,
    ],
  ] as const) {
    it(name, async (t) => {
      const directory = name.replaceAll(' ', '-')
      const retention = 'snapCount=4\npreAllocSize=64\nautopurge.snapRetainCount=4'
      const { port, log } = await start(t, directory, `${retention}\n${settings}\n`)
      const client = await RawSession.open(port)
      const snapshots = () =>
        readdirSync(join(root, directory, 'version-2')).filter((file) =>
          /^snapshot\.\w+$/.test(file),
        )
      await client.create('/large', 'x'.repeat(400_000))
      const seen = new Set<string>()
      for (let i = 0; seen.size < 9; i++) {
        assert.equal((await client.create(`/n${i}`, '')).err, 0)
        for (const file of snapshots()) seen.add(file)
      }
      // A purge runs in the background.
      if (purges) await log.until('PURGED')
      assert.equal(
        log.lines.some((line) => line.code === 'PURGED'),
        purges,
      )
      assert.equal(snapshots().includes('snapshot.0'), !purges)
      assert.ok(snapshots().length >= 4)
    })
  }

  it('writes compressed snapshots when asked, and starts from them', async (t) => {
    const { port, log, server } = await start(
      t,
      'gzip',
      'snapCount=4\nsnapshot.compression.method=gz\n',
    )
    const client = await RawSession.open(port)
    for (let i = 0; i < 5; i++) await client.create(`/n${i}`, 'data')
    assert.match((await log.until('SNAPSHOT_WRITTEN')).message, /\.gz$/)
    await server.stop()
    const second = await start(t, 'gzip')
    const again = await RawSession.open(second.port)
    assert.equal(await again.get('/n4'), 'data')
  })

  it('refuses a data directory that is in use, and releases it when it stops', async (t) => {
    const { server } = await start(t, 'locked')
    await assert.rejects(start(t, 'locked'), { code: 'DATA_DIRECTORY_IN_USE', exitCode: 3 })
    await server.stop()
    await start(t, 'locked')
  })

  it('locks a log directory of its own too', async (t) => {
    const logs = join(root, 'shared-logs')
    await start(t, 'one', `dataLogDir=${logs}\n`)
    await assert.rejects(start(t, 'two', `dataLogDir=${logs}\n`), { code: 'DATA_DIRECTORY_IN_USE' })
    assert.ok(!existsSync(join(root, 'two/quorate.lock')))
  })

  it('leaves nothing behind when the port is taken', async (t) => {
    const { port } = await start(t, 'holder')
    await assert.rejects(start(t, 'late', `clientPort=${port}`), {
      code: 'CLIENT_PORT_UNAVAILABLE',
    })
    const data = ['admin-password', 'changes', 'session-secret.json', 'version-2']
    assert.deepEqual(readdirSync(join(root, 'late')).toSorted(), data)
  })

  it('does not start from files it cannot read', async (t) => {
    const { server } = await start(t, 'broken')
    await server.stop()
    const folder = join(root, 'broken/version-2')
    for (const name of readdirSync(folder))
      if (name.startsWith('snapshot.')) rmSync(join(folder, name))
    const { port, server: fresh } = await start(t, 'broken')
    const client = await RawSession.open(port)
    await client.create('/a', '')
    await fresh.stop()
    rmSync(join(folder, 'snapshot.0'))
    await assert.rejects(start(t, 'broken'), { code: 'RECOVERY_FAILED', exitCode: 3 })
  })

  it('drops all connections at once when it is halted, and accepts no more', async (t) => {
    const { server, port } = await start(t, 'halted')
    const client = await RawSession.open(port)
    assert.equal(server.mode, 'standalone')
    await client.create('/a', '')
    const unanswered = assert.rejects(client.get('/a'))
    await server.halt()
    await unanswered
    assert.equal(server.mode, undefined)
    await assert.rejects(RawSession.open(port))
    assert.ok(!existsSync(join(root, 'halted/quorate.lock')))
  })

  it('stores its data on the machine that it is given', async (t) => {
    const disk = new MemoryDisk()
    const machine: Machine = {
      ...thisMachine,
      lock: () => ({ release() {} }),
      openDisk: () => disk,
    }
    const dataDir = join(root, 'elsewhere')
    const { server } = await startStandalone(t, '', { dataDir, machine })
    const client = await RawSession.open(server.port)
    await client.create('/a', '')
    assert.ok(!existsSync(dataDir))
    assert.deepEqual(disk.list(join(dataDir, 'version-2')).toSorted(), ['log.1', 'snapshot.0'])
  })
})
