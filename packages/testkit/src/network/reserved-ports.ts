/**
 * Loopback ports that stay available to a test server while it is stopped.
 *
 * 1. They lie below the ephemeral range of common systems, so neither an outgoing connection nor a listener on port 0 takes them.
 * 2. They come in blocks. The owner listens on the first port of each block, which keeps other users of the test kit, in any process,
 *    away from the rest.
 */
import { randomInt } from 'node:crypto'
import { createServer, type Server } from 'node:net'
import { loopback } from '../server/server-settings.ts'

const firstPort = 24_000
/** The guard, and the three ports of an ensemble member. */
const blockSize = 4
const blockCount = 2_000

export class ReservedPorts {
  readonly ports: number[] = []
  readonly #guards: Server[] = []

  /** @throws Error if too few ports are free */
  static async reserve(count: number): Promise<ReservedPorts> {
    const reserved = new ReservedPorts()
    const start = randomInt(blockCount)
    for (let i = 0; i < blockCount && reserved.ports.length < count; i++)
      await reserved.#claim(firstPort + ((start + i) % blockCount) * blockSize)
    reserved.ports.splice(count)
    if (reserved.ports.length === count) return reserved
    await reserved.release()
    throw new Error(
      `Cannot find ${count} free ports on ${loopback} from ${firstPort} upwards. Close the test servers that are no longer needed.`,
    )
  }

  async release(): Promise<void> {
    await Promise.all(this.#guards.splice(0).map(close))
  }

  async #claim(guardPort: number): Promise<void> {
    const guard = await listen(guardPort)
    if (guard === undefined) return
    this.#guards.push(guard.unref())
    for (let port = guardPort + 1; port < guardPort + blockSize; port++) {
      const probe = await listen(port)
      if (probe === undefined) continue
      await close(probe)
      this.ports.push(port)
    }
  }
}

/** @returns undefined if the port is not available */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', () => resolve(undefined))
    server.listen({ port, host: loopback, exclusive: true }, () => resolve(server))
  })
}

function close(server: Server): Promise<unknown> {
  return new Promise((resolve) => server.close(resolve))
}
