/** One server for all the tests of a file. Call `useServer` or `useTwoClients` at the top of the file. */
import { after, before, beforeEach } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { type Settings, startServer, type TestServer } from '@quorate/testkit'

export let server: TestServer
export let zk: ZooKeeper
export let other: ZooKeeper
export let path = ''

/** The settings of a server on which caches use watches. */
export const withoutStream: Settings = { 'quorate.history.maxSizeMb': 0 }

/** The settings of a server for each source of a cache. */
export const cacheSources: readonly (readonly [source: string, settings: Settings])[] = [
  ['the change stream', {}],
  ['a watch', withoutStream],
]

/** Sets `server`. @param nodes the nodes to create first, with their values */
export function useServer(
  nodes: Readonly<Record<string, string>> = {},
  settings: Settings = {},
): void {
  before(async () => {
    server = await startServer({ settings })
    for (const [node, value] of Object.entries(nodes))
      await (await server.client()).create(node, value)
  })
  after(() => server.close())
}

/** Sets `server`, `zk` and `other`, and gives each test an unused `path` below `parent`. */
export function useTwoClients(parent = '', settings: Settings = {}): void {
  let count = 0
  after(() => server.close())
  // One hook, because those at the top of a file start without waiting for each other.
  before(async () => {
    server = await startServer({ settings })
    zk = await server.client()
    other = await server.client()
  })
  beforeEach(() => {
    path = `${parent}/n${++count}`
  })
}

const cutIntervalMs = 15
/** Without a limit, a slow machine could be cut off before each reply, and the client gives up a call after five such connections. */
const cutsPerStepMax = 3

/**
 * Cuts the connection of `client` repeatedly, until disposal.
 * @param stepCount how many steps the test has completed
 */
export function keepCutting(client: ZooKeeper, stepCount: () => number): Disposable {
  const cutCountByStep = new Map<number, number>()
  return setInterval(() => {
    const cutCount = cutCountByStep.get(stepCount()) ?? 0
    if (cutCount === cutsPerStepMax) return
    cutCountByStep.set(stepCount(), cutCount + 1)
    server.dropConnections(client)
  }, cutIntervalMs)
}
