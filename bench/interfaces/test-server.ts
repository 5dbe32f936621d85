/** The standalone servers and the nodes that the parts `commands`, `http` and `console` work on. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type * as Client from '@quorate/client'
import type * as Recipes from '@quorate/recipes'
import { adminSettings } from '../../harness/admin-api.ts'
import { freePort } from '../../harness/ports.ts'
import { openHistory, type ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import { withCluster } from '../servers/cluster.ts'
import { etcd, etcdCall, quorate } from '../servers/systems.ts'
import type { Plan } from './case.ts'

export interface TestServer {
  readonly address: string
  /** Of the admin server, without a trailing slash. */
  readonly url: string
  readonly directory: string
  readonly zk: Client.ZooKeeper
  /** Opens `lockCount` sessions, each of which holds one lock below /locks until the server stops. */
  readonly holdLocks: () => Promise<void>
}

export const smallValue: string = 'v'.repeat(100)
/** Below the request limits of both Quorate and etcd, also in base64. */
export const largeValue: string = 'v'.repeat(500_000)
export const lockCount = 50
/** The children of each parent in a tree, and the calls that a plain client has in flight. */
const width = 1_000
/** The most operations that etcd accepts in a transaction. */
const etcdOperationsMax = 128

export async function withQuorate(
  plan: Plan,
  use: (server: TestServer) => Promise<void>,
): Promise<void> {
  const require = createRequire(join(plan.checkout, 'package.json'))
  const { ZooKeeper } = require('@quorate/client') as typeof Client
  const { Mutex } = require('@quorate/recipes') as typeof Recipes
  const port = await freePort()
  const admin = { ...adminSettings, 'admin.serverPort': port, 'quorate.admin.requestsPerSecond': 0 }
  const settings = [openHistory, ...Object.entries(admin).map((entry) => entry.join('='))]
  const system = quorate('Quorate', { checkout: plan.checkout, settings })
  await withCluster(plan, system, 1, async ({ first, directory }) => {
    await first.restart()
    await using sessions = new AsyncDisposableStack()
    const connect = (): Client.ZooKeeper => sessions.use(new ZooKeeper(first.address))
    await use({
      address: first.address,
      url: `http://127.0.0.1:${port}`,
      directory,
      zk: connect(),
      async holdLocks() {
        for (const path of pathsBelow('/locks', lockCount))
          await new Mutex(connect(), path).acquire()
      },
    })
  })
}

export function withEtcd(plan: Plan, use: (server: ServerProcess) => Promise<void>): Promise<void> {
  return withCluster(plan, etcd(plan.etcd), 1, async ({ first, system }) => {
    await first.start()
    await until(() => system.isLeader(first).catch(() => false), { what: 'etcd to serve' })
    await use(first)
  })
}

export function nodeCount(count: number): string {
  return `${count.toLocaleString('en')} nodes`
}

export function pathsBelow(parent: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${parent}/n${String(index).padStart(7, '0')}`)
}

/** The parents of a tree of `count` leaves, each with the paths of its leaves. */
export function* branchesOf(root: string, count: number): Generator<[string, string[]]> {
  for (const [index, parent] of pathsBelow(root, Math.ceil(count / width)).entries())
    yield [parent, pathsBelow(parent, Math.min(width, count - index * width))]
}

/** Makes one plain call for each leaf of a tree. */
export async function forEachLeaf(
  root: string,
  count: number,
  call: (path: string) => Promise<unknown>,
): Promise<void> {
  for (const [, leaves] of branchesOf(root, count)) await Promise.all(leaves.map((it) => call(it)))
}

/** Creates a tree with one call per node, as a plain client would. */
export async function createTree(zk: Client.ZooKeeper, root: string, count: number): Promise<void> {
  await zk.create(root, '')
  await Promise.all([...branchesOf(root, count)].map(([parent]) => zk.create(parent, '')))
  await forEachLeaf(root, count, (path) => zk.create(path, smallValue))
}

export async function createChildren(
  zk: Client.ZooKeeper,
  parent: string,
  count: number,
): Promise<void> {
  await zk.create(parent, '')
  const paths = pathsBelow(parent, count)
  while (paths.length > 0)
    await Promise.all(paths.splice(0, width).map((path) => zk.create(path, smallValue)))
}

export async function putKeys(server: ServerProcess, keys: readonly string[]): Promise<void> {
  const puts = keys.map((key) => ({ requestPut: { key: btoa(key), value: btoa(smallValue) } }))
  while (puts.length > 0)
    await etcdCall(server, 'kv/txn', { success: puts.splice(0, etcdOperationsMax) })
}
