/** The loads. Each is a generator that runs in a load process, starts in the phase "setup", and yields to begin the next phase. */
import { randomBytes, randomUUID } from 'node:crypto'
import { setTimeout as elapsed } from 'node:timers/promises'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { type Crowd, inBatches, inFlight, times } from './crowd.ts'
import { LightClient, sessionTimeoutMs } from './light-client.ts'
import {
  childrenPage,
  closeSession,
  create,
  exists,
  multi,
  remove,
  setData,
  sync,
  watchChildren,
  watchData,
  watchMissing,
  watchSubtree,
} from './requests.ts'

export interface Phase {
  readonly name: string
  /** Injected at the start of the phase. */
  readonly fault?: 'kill leader' | 'kill follower'
}

export interface Scenario {
  readonly title: string
  /** Whether the load needs an extension that ZooKeeper lacks. */
  readonly needsQuorate?: boolean
  readonly serverCount?: number
  readonly processCount?: number
  /** Multiplies the time limit. */
  readonly timeFactor?: number
  readonly settings?: readonly string[]
  readonly javaHeapMb?: number
  readonly nodeHeapMb?: number
  /** See small-segments.c. */
  readonly hasSmallSegments?: boolean
  load(crowd: Crowd): AsyncGenerator<Phase, void>
}

/** It exists when a load starts. */
export const root = '/large'
const ephemeral = { flags: CreateMode.ephemeral }
const numbered = (index: number, length: number) => `${root}/${String(index).padStart(length, '0')}`
const randomChild = () => create(`${root}/${randomUUID()}`)
const part = (index: number) => `${numbered(index % 1_000, 9)}/part_${index}_${index}_0`
const segment = (table: number, index: number) =>
  `/analytics/metadata/segments/page_views_${table}/page_views__${index}__20260101T0000Z`

/** Four connections to the leader watch distinct paths. */
async function setWatches(crowd: Crowd, total: number): Promise<readonly LightClient[]> {
  const clients = times(4, () => crowd.client(0))
  // A batch stays below the Java client's 128 KiB.
  const batches = { count: crowd.scaled(total / clients.length), size: 1_500 }
  const setting = clients.map((client, table) =>
    inBatches(
      batches,
      (i) => segment(table, i),
      (paths) => client.watch(watchMissing(paths)),
    ),
  )
  await Promise.all(setting)
  return clients
}

async function* endSession(crowd: Crowd, count: number): AsyncGenerator<Phase, void> {
  const owner = crowd.client(0)
  await crowd.write(crowd.scaled(count), (i) => create(numbered(i, 40), ephemeral), owner)
  yield { name: 'close' }
  await owner.call(closeSession)
  owner.abandon()
  await crowd.untilChildless(root)
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  listing: {
    title: '900 clients list 100,000 children once',
    async *load(crowd) {
      await crowd.write(100_000, (i) => create(numbered(i, 5)))
      const clients = await crowd.open(900, { isOnLeader: true })
      yield { name: 'list' }
      await Promise.all(clients.map((client) => client.call(watchChildren(root))))
    },
  },
  pages: {
    title: 'The first pages of 1 million children are read',
    needsQuorate: true,
    timeFactor: 2,
    async *load(crowd) {
      await crowd.write(crowd.scaled(1_000_000), randomChild)
      yield { name: 'page' }
      for (const port of crowd.plan.ports) {
        const client = new LightClient([port], sessionTimeoutMs, {
          capabilities: Capability.childPages,
        })
        const pages = ['', '4', '8', 'c'].map((after) => client.call(childrenPage(root, after)))
        await Promise.all([...pages, crowd.write(crowd.scaled(2_000), randomChild)])
      }
    },
  },
  'fewer-ephemerals': {
    title: 'A session with 20,000 ephemerals ends',
    load: (crowd) => endSession(crowd, 20_000),
  },
  ephemerals: {
    title: 'A session with 400,000 ephemerals ends',
    load: (crowd) => endSession(crowd, 400_000),
  },
  'stored-ephemerals': {
    title: 'A session with 400,000 ephemerals in RocksDB ends',
    needsQuorate: true,
    timeFactor: 2,
    settings: ['quorate.storage=rocksdb'],
    load: (crowd) => endSession(crowd, 400_000),
  },
  expiry: {
    title: '10,000 sessions with 5 ephemerals each are abandoned',
    async *load(crowd) {
      const owners = await crowd.open(10_000, { timeoutMs: 12_000 }, (owner, index) =>
        crowd.write(5, (i) => create(numbered(5 * index + i, 40), ephemeral), owner),
      )
      await crowd.writer.call(watchSubtree(root))
      // A last request makes the sessions expire together.
      await Promise.all(owners.map((owner) => owner.call(exists(root))))
      yield { name: 'expire' }
      for (const owner of owners) owner.abandon()
      await crowd.untilChildless(root)
    },
  },
  discovery: {
    title: '700 watchers list 2,000 long names again, 5 times',
    async *load(crowd) {
      await crowd.write(2_000, (i) => create(numbered(i, 400)))
      const change = await crowd.herd(700, watchChildren(root))
      yield { name: 'list again' }
      for (let i = 0; i < 5; i++) await change(multi(create(numbered(2_000 + i, 400))))
    },
  },
  queue: {
    title: '30,000 multis advance a queue of 50,000 entries',
    async *load(crowd) {
      const length = crowd.scaled(50_000)
      const data = randomBytes(200)
      const entry = (i: number) => create(numbered(i, 13), { data })
      await crowd.write(length, entry)
      const workers = await crowd.open(30)
      yield { name: 'advance' }
      await inFlight({ count: crowd.scaled(30_000), width: workers.length }, async (i) => {
        const worker = workers[i % workers.length]!
        await worker.call(multi(entry(length + i), remove(numbered(i, 13))))
        if (i % 1_000 === 0) await worker.call(watchChildren(root))
      })
    },
  },
  values: {
    title: '3 watchers follow 600 values of 500 KB',
    async *load(crowd) {
      const change = await crowd.herd(3, watchData(root))
      const request = setData(root, randomBytes(500_000))
      yield { name: 'write' }
      for (let i = 0; i < crowd.scaled(600); i++) await change(request)
    },
  },
  'slow-readers': {
    title: '2,000 slow clients read one 1 MB value',
    hasSmallSegments: true,
    async *load(crowd) {
      await crowd.writer.call(setData(root, randomBytes(1_000_000)))
      const clients = await crowd.open(2_000, { isOnLeader: true })
      yield { name: 'read' }
      for (const { socket } of clients) socket.pause()
      const replies = clients.map((client) => client.call(watchData(root)))
      await elapsed(5_000)
      for (const { socket } of clients) socket.resume()
      await Promise.all(replies)
    },
  },
  watches: {
    title: '2 million watches on 4 connections, which then close',
    javaHeapMb: 2_000,
    async *load(crowd) {
      const [first, ...rest] = await setWatches(crowd, 2_000_000)
      yield { name: 'close one' }
      first!.abandon()
      await elapsed(2_000)
      yield { name: 'close the rest' }
      for (const client of rest) client.abandon()
      await elapsed(3_000)
    },
  },
  'small-heap': {
    title: '1 million watches in a 256 MB heap',
    javaHeapMb: 256,
    nodeHeapMb: 256,
    timeFactor: 0.5,
    async *load(crowd) {
      yield { name: 'watch' }
      await setWatches(crowd, 1_000_000)
    },
  },
  'shared-watches': {
    title: '10 million watches on 10,000 paths',
    javaHeapMb: 2_000,
    async *load(crowd) {
      const requests = times(10, (table) => watchMissing(times(1_000, (i) => segment(table, i))))
      const clients = await crowd.open(1_000, { isOnLeader: true })
      yield { name: 'watch' }
      for (const client of clients) await Promise.all(requests.map((it) => client.watch(it)))
    },
  },
  'distinct-watches': {
    title: '10 million watches on distinct paths',
    javaHeapMb: 6_000,
    async *load(crowd) {
      yield { name: 'watch' }
      await setWatches(crowd, 10_000_000)
    },
  },
  tree: {
    title: '1 million nodes are created and deleted',
    timeFactor: 2,
    async *load(crowd) {
      const data = randomBytes(200)
      await crowd.write(1_000, (i) => create(numbered(i, 9)))
      const count = await crowd.write(crowd.scaled(1_000_000), (i) => create(part(i), { data }))
      yield { name: 'delete' }
      await crowd.write(count, (i) => remove(part(i)))
      yield { name: 'rest' }
      await elapsed(crowd.scaled(30_000))
    },
  },
  sessions: {
    title: '50,000 sessions with 1 million watches lose two servers',
    // No client process and no surviving server needs more than 20,000 descriptors.
    serverCount: 5,
    processCount: 3,
    timeFactor: 3,
    async *load(crowd) {
      const requests = times(100, (table) => watchMissing(times(20, (i) => segment(table, i))))
      const clients = await crowd.open(50_000, {}, (client, i) => {
        const member = multi(create(`${root}/member-${process.pid}-${i}`, ephemeral))
        return Promise.all([client.watch(requests[i % requests.length]!), client.call(member)])
      })
      const read = exists(root)
      const untilAllAreServed = async (): Promise<void> => {
        while (crowd.writer.isAlive && !(await crowd.writer.call(sync))) await elapsed(100)
        await inFlight({ count: clients.length, width: 100 }, async (i) => {
          while (clients[i]!.isAlive && !(await clients[i]!.call(read))) await elapsed(100)
        })
      }
      for (const fault of ['kill leader', 'kill follower'] as const) {
        yield { name: fault, fault }
        await untilAllAreServed()
      }
      // A session that the new leader does not hear of expires only after its timeout.
      yield { name: 'idle' }
      await elapsed(sessionTimeoutMs + 2_000)
      await untilAllAreServed()
    },
  },
}
