/** Both ends of a connection on the loopback interface, for as long as a test lasts. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type Accepted, acceptFrom } from '../../../src/network/sockets/acceptance.ts'

/** @param view the server as the runtime shows it */
export async function socketPair<T extends { destroy(): void }>(
  t: TestContext,
  take: (connection: Accepted) => T,
  view: (server: Server) => Server = (server) => server,
): Promise<{ readonly near: T; readonly far: Socket }> {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { promise, resolve, reject } = Promise.withResolvers<T>()
  acceptFrom(view(server), (connection) => resolve(take(connection)), reject)
  const far = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [near] = await Promise.all([promise, once(far, 'connect')])
  server.close()
  t.after(() => {
    far.destroy()
    near.destroy()
  })
  return { near, far }
}

/** Checks the condition after every event-loop iteration, so that it cannot miss a short-lived state. */
export async function spinUntil(t: TestContext, condition: () => boolean): Promise<void> {
  while (!condition()) await setImmediate(undefined, { signal: t.signal })
}
