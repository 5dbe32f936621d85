/** One server for all the tests of a file. Call `useServer` or `useTwoClients` at the top of the file. */
import { after, before, beforeEach } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { startServer, type TestServer } from '@quorate/testkit'

export let server: TestServer
export let zk: ZooKeeper
export let other: ZooKeeper
export let path = ''

/** Sets `server`. @param nodes the nodes to create first, with their values */
export function useServer(nodes: Readonly<Record<string, string>> = {}): void {
  before(async () => {
    server = await startServer()
    for (const [node, value] of Object.entries(nodes))
      await (await server.client()).create(node, value)
  })
  after(() => server.close())
}

/** Sets `server`, `zk` and `other`, and gives each test an unused `path` below `parent`. */
export function useTwoClients(parent = ''): void {
  let count = 0
  useServer()
  before(async () => {
    zk = await server.client()
    other = await server.client()
  })
  beforeEach(() => {
    path = `${parent}/n${++count}`
  })
}
