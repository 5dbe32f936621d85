/** A program of descriptors.slow.test.ts. It fills the ports of a RocksDB server with idle connections, and prints what is left. */
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { devNull } from 'node:os'
import { setImmediate as turn } from 'node:timers/promises'
import { resolveConfig } from '@quorate/config/server-config'
import { Server } from '@quorate/server/server'
import { LazyListener } from '../../src/listener/lazy-listener.ts'

const text = `dataDir=${process.argv[2]}\nclientPort=0\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\nquorate.storage=rocksdb`
const log = { write() {} }
const server = await Server.start({
  config: resolveConfig({ file: { path: 'zoo.cfg', text } }).config,
  log,
})
let httpCount = 0
const load = async () => ({ accept: () => void httpCount++, async close() {} })
const http = await LazyListener.open({ address: '127.0.0.1', port: 0, log, load })

/** Connects until the server closes a connection. @returns those that it has kept */
async function fill(port: number): Promise<Socket[]> {
  const kept: Socket[] = []
  for (;;) {
    const socket = connect(port, '127.0.0.1').resume()
    await once(socket, 'connect')
    for (let i = 0; i < 10; i++) await turn()
    if (socket.readableEnded || socket.destroyed) return kept
    kept.push(socket)
  }
}

const clients = await fill(server.port)
await fill(http.port)
const spare: number[] = []
try {
  for (;;) spare.push(openSync(devNull, 'r'))
} catch {
  for (const descriptor of spare) closeSync(descriptor)
}
await Promise.all(clients.map(async (socket) => await once(socket.end(), 'close')))
const laterCount = (await fill(server.port)).length
process.stdout.write(
  JSON.stringify({ clientCount: clients.length, httpCount, laterCount, spareCount: spare.length }),
)
process.exit()
