import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveConfig } from '../../src/config/server-config.ts'
import { ExitCode, ServerError } from '../../src/lifecycle/server-error.ts'
import { DiskFullSupervisor } from '../../src/lifecycle/disk-full-supervisor.ts'
import { type Machine, thisMachine } from '../../src/machine.ts'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { LineLog } from '../line-log.ts'

const { config } = resolveConfig({ file: undefined })

const machine: Machine = {
  ...thisMachine,
  lock: () => ({ release() {} }),
  freeBytes: async () => Number.MAX_SAFE_INTEGER,
  canWrite: async () => true,
}

function serverThat(failure: Promise<ServerError>, port = 1): RunningServer {
  return {
    address: '127.0.0.1',
    port,
    failure,
    mode: 'standalone',
    async stop() {},
    async halt() {},
  }
}

it('a server that does not come back when its disk has room again says why', async () => {
  const full = new ServerError('LOG_WRITE_FAILED', ExitCode.unexpectedError, 'no room', {
    cause: Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }),
  })
  const portTaken = new ServerError('CLIENT_PORT_UNAVAILABLE', ExitCode.unexpectedError, 'taken')
  let starts = 0
  const log = new LineLog()
  const server = await DiskFullSupervisor.start({
    config,
    log,
    machine,
    messages: { diskFull: 'full', diskHasSpace: 'room' },
    async begin({ isDiskless }) {
      if (isDiskless) return serverThat(new Promise(() => {}))
      if (++starts === 2) throw portTaken
      return serverThat(Promise.resolve(full))
    },
  })
  assert.equal(await server.failure, portTaken)
  const last = log.lines.at(-1)
  assert.deepEqual(last, { level: 'fatal', code: 'CLIENT_PORT_UNAVAILABLE', message: 'taken' })
})

it('a server goes on without its disk when that does not say what room it has', async () => {
  const full = new ServerError('LOG_WRITE_FAILED', ExitCode.unexpectedError, 'no room', {
    cause: Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }),
  })
  const starts: boolean[] = []
  const asked = Promise.withResolvers<void>()
  const server = await DiskFullSupervisor.start({
    config,
    log: new LineLog(),
    machine: {
      ...machine,
      async freeBytes() {
        asked.resolve()
        throw new Error('EIO')
      },
    },
    messages: { diskFull: 'full', diskHasSpace: 'room' },
    async begin({ isDiskless }) {
      starts.push(isDiskless)
      return serverThat(isDiskless ? new Promise(() => {}) : Promise.resolve(full))
    },
  })
  await asked.promise
  await new Promise((resolve) => setImmediate(resolve))
  await server.stop()
  assert.deepEqual(starts, [false, true])
})

it('a server comes back to the port that a reconfiguration has moved it to while its disk was full', async () => {
  const full = new ServerError('LOG_WRITE_FAILED', ExitCode.unexpectedError, 'no room', {
    cause: Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }),
  })
  const ports: number[] = []
  const isBack = Promise.withResolvers<void>()
  const server = await DiskFullSupervisor.start({
    config: { ...config, clientPort: 1 },
    log: new LineLog(),
    machine,
    messages: { diskFull: 'full', diskHasSpace: 'room' },
    async begin({ isDiskless, config: { clientPort } }) {
      ports.push(clientPort)
      if (isDiskless) return serverThat(new Promise(() => {}), 2)
      if (ports.length === 1) return serverThat(Promise.resolve(full))
      isBack.resolve()
      return serverThat(new Promise(() => {}))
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
  const server = await DiskFullSupervisor.start({
    config,
    log,
    machine: { ...machine, canWrite: async () => events.push('probe') === 5 },
    wakeAfter: recordingWaits([]),
    messages: { diskFull: 'full', diskHasSpace: 'room' },
    async begin({ isDiskless }) {
      const isFirst = events.push(isDiskless ? 'read-only' : 'start') === 1
      return serverThat(isFirst ? Promise.resolve(overQuota) : new Promise(() => {}))
    },
  })
  await Promise.race([log.until('DISK_HAS_ROOM'), server.failure])
  await server.stop()
  assert.deepEqual(events, ['start', 'read-only', 'probe', 'probe', 'probe', 'start'])
})

it('a server whose writes fail again at once waits longer each time', async () => {
  const delaysMs: number[] = []
  const isBack = Promise.withResolvers<void>()
  const server = await DiskFullSupervisor.start({
    config,
    log: new LineLog(),
    machine,
    wakeAfter: recordingWaits(delaysMs),
    messages: { diskFull: 'full', diskHasSpace: 'room' },
    async begin({ isDiskless }) {
      if (!isDiskless && delaysMs.length < 6) return serverThat(Promise.resolve(overQuota))
      if (!isDiskless) isBack.resolve()
      return serverThat(new Promise(() => {}))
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
    const server = await DiskFullSupervisor.start({
      config: resolveConfig({ file: { path: 'zoo.cfg', text } }).config,
      log,
      machine,
      messages: { diskFull: 'full', diskHasSpace: 'room' },
      wakeAfter(_, wake) {
        const immediate = setImmediate(wake)
        return () => clearImmediate(immediate)
      },
      async begin({ isDiskless, config: { clientPort } }) {
        if (starts.push([isDiskless, clientPort]) === 1) throw overQuota
        if (!isDiskless) isBack.resolve()
        return serverThat(new Promise(() => {}), clientPort)
      },
    })
    await isBack.promise
    await server.stop()
    const diskless = line.endsWith('memory') ? [[true, 7]] : []
    assert.deepEqual(starts, [[false, 7], ...diskless, [false, 7]])
    assert.equal(log.lines[0].code, 'DISK_FULL')
  })
