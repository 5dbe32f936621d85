/** A shared server with two clients, and an unused path for each test. */
import { after, before, beforeEach } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { startServer, type TestServer } from '@quorate/testkit'

export let server: TestServer
export let zk: ZooKeeper
export let other: ZooKeeper
export let path = ''

let isInUse = false

/** Call this at the top of the file. Test files that run in one process share the server. */
export function useTwoClients(parent: string): void {
  if (isInUse) return
  isInUse = true
  let count = 0
  before(async () => {
    server = await startServer()
    zk = await server.client()
    other = await server.client()
  })
  after(() => server.close())
  beforeEach(() => {
    path = `${parent}/n${++count}`
  })
}
