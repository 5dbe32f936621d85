/**
 * Ports for servers that are stopped and started again. They lie below the ephemeral range, because an outgoing connection could
 * otherwise take a server's port while that server is down.
 *
 * Test files run in parallel, so each process takes its ports from a block of its own. It holds the block by listening on the block's
 * first port until it exits.
 */
import { createServer, type Server } from 'node:net'

const firstPort = 10_240
const blockSize = 400
const blockCount = 29

let block: Promise<number> | undefined
let handedOut = 0

/** @returns distinct ports that nobody listens on */
export async function freePorts(wanted: number): Promise<readonly number[]> {
  const base = await (block ??= claimBlock())
  const ports: number[] = []
  for (let attempt = 1; ports.length < wanted; attempt++) {
    if (attempt === blockSize) throw new Error(`found ${ports.length} free ports of ${wanted}`)
    const port = base + 1 + (handedOut++ % (blockSize - 1))
    const probe = await listening(port)
    if (probe === undefined) continue
    await new Promise((resolve) => probe.close(resolve))
    ports.push(port)
  }
  return ports
}

export async function freePort(): Promise<number> {
  return (await freePorts(1))[0]!
}

/** For a program that derives its ports from one number. @returns the first of `length` consecutive ports that nobody listens on */
export async function freePortRange(length: number): Promise<number> {
  for (let tried = 0; tried < blockSize; tried += length) {
    const ports = await freePorts(length)
    if (ports.every((port, index) => port === ports[0]! + index)) return ports[0]!
  }
  throw new Error(`found no ${length} consecutive free ports`)
}

/** @returns the first port of the block */
async function claimBlock(): Promise<number> {
  for (let attempt = 0; attempt < blockCount; attempt++) {
    const base = firstPort + ((process.pid + attempt) % blockCount) * blockSize
    const holder = await listening(base)
    if (holder === undefined) continue
    holder.on('connection', (socket) => socket.destroy()).unref()
    return base
  }
  throw new Error(`all ${blockCount} port blocks from ${firstPort} are in use`)
}

function listening(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(undefined))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}
