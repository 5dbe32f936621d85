import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import { setImmediate as turnEnd } from 'node:timers/promises'
import { MemoryDisk, type MemoryDiskOptions } from '@quorate/log/disk/memory-disk'
import { openAcl } from '@quorate/protocol/client/acl'
import { createRequest } from '@quorate/protocol/client/client-records'
import { connectRequest } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { ClientLink } from '@quorate/replica/driver-port'
import { replicaDefaults } from '@quorate/replica/replica-options'
import { atTurnEnd } from '../src/event-loop/turn-end.ts'
import type { SocketLink } from '../src/network/client-port/socket-link.ts'
import { ReplicaDriver } from '../src/replica-driver.ts'
import { frame } from '../../../harness/frames.ts'
import { newSession, requestBytes } from '../../../harness/raw-client.ts'

/** A link that remembers what was written to it. */
class FakeLink implements ClientLink {
  readonly remoteAddress = '127.0.0.1'
  readonly remotePort = 1
  queuedBytes = 0
  writtenBytes = 0

  write(_bytes: Uint8Array, start: number, end: number): boolean {
    this.writtenBytes += end - start
    return true
  }

  pause(): void {}

  resume(): void {}

  close(): void {}
}

function setUp(diskOptions: MemoryDiskOptions) {
  const disk = new MemoryDisk(diskOptions)
  const failures: Error[] = []
  const driver = new ReplicaDriver({
    replica: (port) => ({
      driver: port,
      options: { ...replicaDefaults, random: () => 0 },
      storage: {
        disk,
        dataDirectory: '/d',
        logDirectory: '/d',
        treeOptions: { extendedTypesEnabled: true },
        logOptions: { preallocateBytes: 0 },
      },
    }),
    log: { write() {} },
    writeSnapshot() {},
    abortSnapshot() {},
    answerWord: () => '',
    failed: (error) => failures.push(error),
  })
  driver.replica.start(() => {})
  while (disk.completeNext());
  const link = new FakeLink()
  const connection = driver.connected(link as unknown as SocketLink<ClientConnection>)!
  const receive = (bytes: Uint8Array): void =>
    driver.enterWithInput(connection, bytes, 0, bytes.length)
  return { disk, driver, failures, link, connection, receive }
}

/** The frame that asks for a session, which is a write. */
function connectFrame(): Uint8Array {
  return frame(encode(connectRequest, newSession(10_000)))
}

function createFrame(path: string): Uint8Array {
  const node = { path, data: new Uint8Array(0), acl: openAcl, flags: 0 }
  return frame(requestBytes(1, OpCode.create, encode(createRequest, node)))
}

async function completeUntil(disk: MemoryDisk, work: Promise<unknown>): Promise<void> {
  const timer = setInterval(() => disk.completeNext(), 1)
  await work.finally(() => clearInterval(timer))
}

describe('ReplicaDriver', () => {
  // Connections that earlier tests of this process accepted would extend the first turn.
  before(() => new Promise<void>(atTurnEnd))

  it('syncs once the turn has ended, and acknowledges after the sync', async () => {
    const { disk, driver, link, receive } = setUp({ isQueued: true })
    receive(connectFrame())
    assert.equal(disk.pendingCount, 0)
    await turnEnd()
    assert.equal(link.writtenBytes, 0)
    while (disk.completeNext()) assert.equal(driver.isServing, true)
    assert.ok(link.writtenBytes > 0)
  })

  it('runs a timer, but none after it has stopped', async () => {
    const stopped = setUp({}).driver
    const running = setUp({}).driver
    stopped.after(1, () => assert.fail('a stopped driver ran a timer'))
    await stopped.stop()
    await new Promise<void>((resolve) => running.after(2, resolve))
    await running.stop()
  })

  it('acknowledges nothing after a sync that failed', async () => {
    let isBroken = false
    const { driver, failures, link, receive } = setUp({ failsSync: () => isBroken })
    isBroken = true
    receive(connectFrame())
    await turnEnd()
    assert.equal(failures.length, 1)
    assert.equal(driver.isServing, false)
    assert.equal(link.writtenBytes, 0)
    await driver.stop()
  })

  it('finishes the requests in flight before it stops', async () => {
    const { disk, driver, link, receive } = setUp({ isQueued: true })
    receive(connectFrame())
    let hasStopped = false
    const stopping = driver.stop().then(() => (hasStopped = true))
    await turnEnd()
    assert.equal(hasStopped, false)
    await completeUntil(disk, stopping)
    assert.ok(link.writtenBytes > 0)
  })

  it('takes no input once it stops', async () => {
    const { disk, driver, receive } = setUp({ isQueued: true })
    await completeUntil(disk, driver.stop())
    receive(connectFrame())
    await turnEnd()
    assert.equal(disk.pendingCount, 0)
  })

  it("does not process a backlogged client's input after it stops", async () => {
    const { disk, driver, link, connection, receive } = setUp({ failsSync: () => false })
    receive(connectFrame())
    await turnEnd()
    link.queuedBytes = 10 * 1_048_576
    receive(createFrame('/a'))
    receive(Buffer.concat([createFrame('/b'), createFrame('/c')]))
    await driver.stop()
    const { syncCount } = disk
    link.queuedBytes = 0
    driver.drained(connection)
    await turnEnd()
    assert.equal(disk.syncCount, syncCount)
  })
})
