import assert from 'node:assert/strict'
import { constants } from 'node:os'
import { it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { LogError } from '@quorate/log/log-error'
import { ExitCode, runningFailure, ServerError } from '../../src/lifecycle/server-error.ts'
import {
  DiskFullSupervisor,
  type SupervisorOptions,
} from '../../src/lifecycle/disk-full-supervisor.ts'
import { type Machine, thisMachine } from '../../src/machine.ts'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { LineLog } from '../../../../harness/line-log.ts'

const { config } = resolveConfig({ file: undefined })

const machine: Machine = {
  ...thisMachine,
  lock: () => ({ release() {} }),
  freeBytes: async () => Number.MAX_SAFE_INTEGER,
  canWrite: async () => true,
}

const full = new ServerError('LOG_WRITE_FAILED', ExitCode.unexpectedError, 'no space', {
  cause: Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }),
})

function start(options: Partial<SupervisorOptions> & Pick<SupervisorOptions, 'begin'>) {
  const defaults = { config, log: new LineLog(), machine, wakeAfter: recordingWaits([]) }
  return DiskFullSupervisor.start({ ...defaults, ...options })
}

/** @param failure what the server fails with at once; default: it keeps running */
function fakeServer(failure?: ServerError, port = 1): RunningServer {
  return {
    address: '127.0.0.1',
    port,
    failure: failure === undefined ? new Promise(() => {}) : Promise.resolve(failure),
    mode: 'standalone',
    async stop() {},
    async halt() {},
  }
}

it('a server that cannot restart after space is freed logs the reason', async () => {
  const portTaken = new ServerError('CLIENT_PORT_UNAVAILABLE', ExitCode.unexpectedError, 'taken')
  let starts = 0
  const log = new LineLog()
  const server = await start({
    log,
    async begin({ isDiskless }) {
      if (isDiskless) return fakeServer()
      if (++starts === 2) throw portTaken
      return fakeServer(full)
    },
  })
  assert.equal(await server.failure, portTaken)
  const last = log.lines.at(-1)
  assert.deepEqual(last, { level: 'fatal', code: 'CLIENT_PORT_UNAVAILABLE', message: 'taken' })
})

it('a full disk costs the retained changes, if that is necessary and lets writes resume', async () => {
  for (const [bytes, freeBytes, isKept] of [
    [1_000, 0, true],
    [8 << 20, 0, false],
    [8 << 20, 8 << 20, true],
  ] as const) {
    const disk = new MemoryDisk()
    const path = '/no/such/data/changes/segment.1'
    const unrelated = '/no/such/data/changes/notes.txt'
    disk.install(path, new Uint8Array(bytes))
    disk.install(unrelated, new Uint8Array(1))
    const log = new LineLog()
    let starts = 0
    const server = await start({
      log,
      config: { ...config, dataDir: '/no/such/data', dataLogDir: '/no/such/data' },
      machine: {
        ...machine,
        openDisk: () => disk,
        freeBytes: async () => (starts < 2 ? freeBytes : Infinity),
      },
      begin: async () => fakeServer(++starts === 1 ? full : undefined),
    })
    await log.until('DISK_HAS_ROOM')
    await server.stop()
    assert.deepEqual([disk.has(path), disk.has(unrelated)], [isKept, true])
    assert.equal(
      log.lines.some(({ code }) => code === 'CHANGES_DROPPED'),
      !isKept,
    )
  }
})

it('a start that fails gives up files for the copy that one of its groups could not store', async () => {
  const disk = new MemoryDisk()
  for (const zxid of [1, 2, 3])
    disk.install(`/no/data/undo-1/snapshot.${zxid}`, new Uint8Array(1_000))
  const log = new LineLog()
  let starts = 0
  const server = await start({
    log,
    config: { ...config, dataDir: '/no/data', dataLogDir: '/no/data' },
    machine: { ...machine, openDisk: () => disk },
    async begin({ isDiskless, copyLacked }) {
      if (isDiskless || ++starts > 2) return fakeServer()
      // The second failure has another cause, so it must cost no further file.
      if (starts === 1) copyLacked!(1_000)
      throw full
    },
  })
  await log.until('DISK_HAS_ROOM')
  await server.stop()
  assert.equal(disk.list('/no/data/undo-1').length, 2)
})

it('a stopped server gives way again if freed space is taken later, but not if it never shows', async () => {
  for (const [freeMbs, leftCount] of [
    [[0, 8, 5, 8], 1],
    [[0, 0, 0, 0, 0], 2],
  ] as [number[], number][]) {
    const disk = new MemoryDisk()
    for (const zxid of [1, 2, 3])
      disk.install(`/no/data/undo-1/snapshot.${zxid}`, new Uint8Array(8 << 20))
    const log = new LineLog()
    let starts = 0
    const server = await start({
      log,
      config: { ...config, dataDir: '/no/data', dataLogDir: '/no/data' },
      machine: {
        ...machine,
        openDisk: () => disk,
        freeBytes: async () => (freeMbs.shift() ?? 8) << 20,
      },
      begin: async () => fakeServer(++starts === 1 ? full : undefined),
    })
    await log.until('DISK_HAS_ROOM')
    await server.stop()
    assert.equal(disk.list('/no/data/undo-1').length, leftCount)
  }
})

it('a server stays diskless while its free space cannot be determined', async () => {
  const starts: boolean[] = []
  const asked = Promise.withResolvers<void>()
  const server = await start({
    machine: {
      ...machine,
      async freeBytes() {
        // The purge asks too, before the diskless start.
        if (starts.length > 1) asked.resolve()
        throw new Error('EIO')
      },
    },
    async begin({ isDiskless }) {
      starts.push(isDiskless)
      return fakeServer(isDiskless ? undefined : full)
    },
  })
  await asked.promise
  await new Promise((resolve) => setImmediate(resolve))
  await server.stop()
  assert.deepEqual(starts, [false, true])
})

it('a server comes back to the port that a reconfiguration has moved it to while its disk was full', async () => {
  const ports: number[] = []
  const isBack = Promise.withResolvers<void>()
  const server = await start({
    config: { ...config, clientPort: 1 },
    async begin({ isDiskless, config: { clientPort } }) {
      ports.push(clientPort)
      if (isDiskless) return fakeServer(undefined, 2)
      if (ports.length === 1) return fakeServer(full)
      isBack.resolve()
      return fakeServer()
    },
  })
  await isBack.promise
  await server.stop()
  assert.deepEqual(ports, [1, 1, 2])
})

/** As Node reports EDQUOT, for which it has no name. */
const overQuota = new ServerError('LOG_WRITE_FAILED', ExitCode.unexpectedError, 'over quota', {
  cause: Object.assign(new Error('UNKNOWN: unknown error, write'), {
    code: 'UNKNOWN',
    errno: -constants.errno.EDQUOT,
  }),
})

/** Records the delays, and waits for none of them. */
function recordingWaits(delaysMs: number[]) {
  return (delayMs: number, wake: () => void) => {
    delaysMs.push(delayMs)
    const immediate = setImmediate(wake)
    return () => clearImmediate(immediate)
  }
}

it('a server over its quota stays read-only until a write succeeds, although the disk has free space', async () => {
  const events: string[] = []
  const log = new LineLog()
  const server = await start({
    log,
    machine: { ...machine, canWrite: async () => events.push('probe') === 5 },
    async begin({ isDiskless }) {
      const isFirst = events.push(isDiskless ? 'read-only' : 'start') === 1
      return fakeServer(isFirst ? overQuota : undefined)
    },
  })
  await Promise.race([log.until('DISK_HAS_ROOM'), server.failure])
  await server.stop()
  assert.deepEqual(events, ['start', 'probe', 'read-only', 'probe', 'probe', 'start'])
})

it('a server whose writes fail again at once waits longer each time', async () => {
  const delaysMs: number[] = []
  const isBack = Promise.withResolvers<void>()
  const server = await start({
    wakeAfter: recordingWaits(delaysMs),
    async begin({ isDiskless }) {
      if (!isDiskless && delaysMs.length < 6) return fakeServer(overQuota)
      if (!isDiskless) isBack.resolve()
      return fakeServer()
    },
  })
  await Promise.race([isBack.promise, server.failure])
  await server.stop()
  assert.deepEqual(delaysMs, [1_000, 2_000, 4_000, 8_000, 16_000, 16_000])
})

for (const line of ['quorate.storage=rocksdb', 'quorate.storage=memory'])
  it(`a server that cannot start on a full disk waits for space, with ${line}`, async () => {
    const text = `dataDir=/nonexistent\nclientPort=7\n${line}`
    const starts: unknown[] = []
    const isBack = Promise.withResolvers<void>()
    const log = new LineLog()
    const server = await start({
      config: resolveConfig({ file: { path: 'zoo.cfg', text } }).config,
      log,

      async begin({ isDiskless, config: { clientPort } }) {
        if (starts.push([isDiskless, clientPort]) === 1) throw overQuota
        if (!isDiskless) isBack.resolve()
        return fakeServer(undefined, clientPort)
      },
    })
    await isBack.promise
    await server.stop()
    const diskless = line.endsWith('memory') ? [[true, 7]] : []
    assert.deepEqual(starts, [[false, 7], ...diskless, [false, 7]])
    assert.equal(log.lines[0].code, 'DISK_FULL')
  })

it('damage leads to three restarts at most, and other failures to none', async () => {
  const denied = Object.assign(new Error('denied'), { code: 'EACCES' })
  const unwritten = Object.assign(new Error('fsync'), { code: 'EIO' })
  for (const [cause, startCount] of [
    [new LogError('LOG_DAMAGED', 'found by a reload'), 4],
    [new LogError('STORE_FAILED', 'corruption'), 4],
    [new LogError('STORE_FAILED', 'cannot open', { cause: denied }), 1],
    [new LogError('LOG_FAILED', 'cannot write', { cause: unwritten }), 1],
    [unwritten, 1],
  ] as const) {
    const failure = runningFailure(cause, true)
    let starts = 0
    const server = await start({ begin: async () => fakeServer(failure, ++starts) })
    assert.deepEqual([await server.failure, starts], [failure, startCount])
  }
})
