import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EngineError } from '@quorate/consensus/engine/engine-error'
import { memberHardState } from '@quorate/consensus/engine/hard-state'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { setDataRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { ServerDriver } from '../../src/composition/server-driver.ts'
import { ServerReplica } from '../../src/composition/server-replica.ts'
import type { GroupMode } from '../../src/group/group-mode.ts'
import type { GroupService } from '../../src/group/group-service.ts'
import { replicaDefaults } from '../../src/replica-options.ts'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { TreeError } from '@quorate/tree/tree-error'
import { testGroupMode } from '../group/test-group-mode.ts'
import { folder, root, started } from '../persistence/disk-ledger-fixture.ts'
import { type ClientWorld, TestClient } from '../replica-fixture.ts'
import { BasicDriver } from '../basic-driver.ts'

interface Settings {
  readonly snapCount?: number
  readonly isDiskless?: boolean
  readonly group?: GroupMode
}

/** A standalone replica whose iterations end only when the test says so. */
class Standalone extends BasicDriver implements ServerDriver, ClientWorld {
  monotonicMs = 0
  readonly timers = new Set<() => void>()
  readonly wallMs = 1_700_000_000_000
  readonly closed: TestClient[] = []
  readonly failures: Error[] = []
  readonly images: SnapshotImage[] = []
  readonly replica: ServerReplica
  isTurnEndRequested = false

  constructor(disk: MemoryDisk, { snapCount = 100_000, isDiskless = false, group }: Settings = {}) {
    super()
    this.replica = new ServerReplica({
      options: { ...replicaDefaults, snapCount, group, random: () => 0 },
      driver: this,
      isDiskless,
      storage: {
        disk,
        dataDirectory: root,
        logDirectory: root,
        treeOptions: { extendedTypesEnabled: true },
        logOptions: { preallocateBytes: 0 },
      },
    })
    this.replica.start(() => {})
  }

  /** A client that has asked for a session, which is a write. */
  connect(): TestClient {
    const client = new TestClient(this, '127.0.0.1')
    client.connection = this.replica.clientConnected(client)!
    client.sendConnect()
    return client
  }

  endTurn(): void {
    this.isTurnEndRequested = false
    this.replica.turnEnded()
  }

  receive(client: TestClient, bytes: Uint8Array): void {
    this.replica.serveInput(client.connection, bytes, 0, bytes.length)
  }

  drained(): void {}

  after(_delayMs: number, run: () => void): { cancel(): void } {
    this.timers.add(run)
    return { cancel: () => void this.timers.delete(run) }
  }

  requestTurnEnd(): void {
    this.isTurnEndRequested = true
  }

  writeSnapshot(image: SnapshotImage): void {
    this.images.push(image)
  }

  abortSnapshot(): void {}

  report(): void {}

  failed(error: Error): void {
    this.failures.push(error)
  }
}

test('a standalone replica runs the standalone engine, and keeps no epoch files', () => {
  const disk = new MemoryDisk()
  const { replica } = new Standalone(disk)
  assert.deepEqual([replica.engineStatus()?.name, replica.state], ['standalone', 'leading'])
  assert.deepEqual(disk.list(folder), ['snapshot.0'])
})

test('a standalone replica replies when the fsync completes, without another iteration', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const server = new Standalone(disk)
  while (disk.completeNext());
  const client = server.connect()
  server.endTurn()
  assert.equal(client.takeFrames().length, 0)
  while (disk.completeNext());
  assert.equal(client.takeFrames().length, 1)
})

test('a standalone replica starts the next fsync before it sends the replies to the last', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const server = new Standalone(disk)
  while (disk.completeNext());
  const first = server.connect()
  server.endTurn()
  const second = server.connect()
  let wasDiskBusy = false
  first.write = () => {
    wasDiskBusy = disk.completeNext()
    return true
  }
  while (disk.completeNext());
  assert.deepEqual([wasDiskBusy, second.takeFrames().length], [true, 1])
})

const endsOfWait: Record<string, (server: Standalone, writeAgain: () => void) => unknown> = {
  'the other writer returns': (_, writeAgain) => writeAgain(),
  'its time is over': ({ timers }) => [...timers].at(-1)!(),
  'a client connects': (server) => server.connect(),
  'it stops': ({ replica }) => replica.stop(() => {}),
}
for (const [name, endWait] of Object.entries(endsOfWait))
  test(`a standalone replica on a slow disk delays an fsync until ${name}`, () => {
    const disk = new MemoryDisk({ isQueued: true })
    const server = new Standalone(disk)
    const completeSyncs = () => {
      if (server.isTurnEndRequested) server.endTurn()
      for (server.monotonicMs += 20; disk.completeNext(););
    }
    const write = (client: TestClient) => {
      client.takeFrames()
      client.send(OpCode.setData, setDataRequest, { path: '/', data: null, version: -1 })
      server.endTurn()
    }
    completeSyncs()
    const first = server.connect()
    const second = server.connect()
    completeSyncs()
    for (let round = 0; round < 40; round++) {
      const { lastZxid } = server.replica
      for (const client of [first, second])
        if (round === 0 || client.takeFrames().length > 0) write(client)
      for (server.monotonicMs += 20; server.replica.lastZxid === lastZxid;)
        assert.ok(disk.completeNext())
    }
    write(first)
    while (disk.completeNext());
    assert.deepEqual(first.takeErrors(), [])
    endWait(server, () => write(second))
    completeSyncs()
    assert.deepEqual(first.takeErrors(), [0])
  })

test('a standalone replica starts a snapshot without a further fsync', () => {
  const disk = new MemoryDisk({ isQueued: true })
  const server = new Standalone(disk, { snapCount: 0 })
  while (disk.completeNext());
  server.connect()
  server.endTurn()
  while (server.replica.lastZxid === 0) assert.ok(disk.completeNext())
  assert.deepEqual(
    server.images.map(({ zxid }) => zxid),
    [1],
  )
})

test('a standalone replica answers the writes in flight before it disconnects their clients', () => {
  const server = new Standalone(new MemoryDisk())
  const client = server.connect()
  let isStopped = false
  server.replica.stop(() => (isStopped = true))
  assert.deepEqual([isStopped, server.replica.isServing, server.closed], [false, false, []])
  while (server.isTurnEndRequested) server.endTurn()
  assert.deepEqual([isStopped, client.takeFrames().length, server.closed], [true, 1, [client]])
})

test('a standalone replica on a full disk serves its data and logs nothing', () => {
  const disk = new MemoryDisk()
  const before = new Standalone(disk)
  before.connect()
  before.endTurn()
  const server = new Standalone(disk, { isDiskless: true })
  const client = server.connect()
  server.endTurn()
  const { state, lastZxid } = server.replica
  assert.deepEqual([state, lastZxid, client.takeFrames().length], ['read-only', 1, 1])
})

test('a standalone replica refuses the data directory of another engine', () => {
  const disk = new MemoryDisk()
  const state = memberHardState({ engine: 'raft', clusterId: '0123456789abcdef', epoch: 1 })
  started(disk, { keepsEpochFiles: false }).ledger.writeHardState(state, () => {})
  const { replica, failures } = new Standalone(disk)
  assert.equal((failures[0] as EngineError).code, 'DATA_ENGINE_MISMATCH')
  assert.equal(replica.isServing, false)
})

test('an unpartitioned replica refuses the log of a partitioned one, and leaves it intact', () => {
  const disk = new MemoryDisk()
  const services: GroupService[] = []
  const group = { ...testGroupMode(), serviceStarted: (it: GroupService) => services.push(it) }
  const partitioned = new Standalone(disk, { group })
  services[0].command(Uint8Array.of(1), () => {})
  partitioned.endTurn()
  const { replica, failures } = new Standalone(disk)
  assert.deepEqual(
    [(failures[0] as TreeError).code, replica.isServing],
    ['TREE_PARTITIONED', false],
  )
  assert.equal(new Standalone(disk, { group }).replica.lastZxid, 1)
})
