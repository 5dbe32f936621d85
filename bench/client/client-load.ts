/**
 * The subprocess of clients.ts: keeps `--calls` calls of one client in flight, and prints the figures as JSON. Each client is used in the
 * way that is cheapest for it, which is promises for Quorate's and callbacks for the others.
 */
import { createRequire } from 'node:module'
import { ZooKeeper } from '@quorate/client'
import { count, parseOptions, positive } from '../runner/options.ts'
import { cpuUsSince } from '../runner/process-usage.ts'

/** Starts one operation on a node, and calls `done` when it completes. */
type Operation = (path: string, done: (error: unknown) => void) => void

interface Client {
  readonly get: Operation
  readonly set: Operation
}

const value = Buffer.alloc(100, 'x')
const nodeCount = 100
const warmUpSeconds = 1

const options = parseOptions({
  client: 'quorate',
  address: '',
  operation: 'get',
  calls: count(1_000),
  seconds: positive(4),
  /** The folder of the npm package `zookeeper`. */
  addon: '',
})
const { address, calls } = options
const require = createRequire(import.meta.url)

async function withCallback(call: Promise<unknown>, done: (error: unknown) => void): Promise<void> {
  let failure: unknown
  try {
    await call
  } catch (error) {
    failure = error
  }
  done(failure)
}

async function quorate(): Promise<Client> {
  const zk = new ZooKeeper(address, { codec: 'bytes' })
  await zk.exists('/')
  return {
    get: (path, done) => void withCallback(zk.get(path), done),
    set: (path, done) => void withCallback(zk.set(path, value), done),
  }
}

interface NodeZookeeperClient {
  connect(): void
  once(event: 'connected', listener: () => void): void
  getData(path: string, done: (error: unknown) => void): void
  setData(path: string, data: Buffer, done: (error: unknown) => void): void
}

async function nodeZookeeperClient(): Promise<Client> {
  const library = require('node-zookeeper-client') as {
    readonly createClient: (servers: string) => NodeZookeeperClient
  }
  const client = library.createClient(address)
  await new Promise<void>((resolve) => {
    client.once('connected', resolve)
    client.connect()
  })
  return {
    get: (path, done) => client.getData(path, done),
    set: (path, done) => client.setData(path, value, done),
  }
}

type Answer = (code: number) => void

interface AddonClient {
  on(event: 'connect', listener: () => void): void
  init(config: object): void
  a_get(path: string, watch: boolean, done: Answer): number
  a_set(path: string, data: Buffer, version: number, done: Answer): number
}

function answer(done: (error: unknown) => void): Answer {
  return (code) => done(code === 0 ? undefined : new Error(`the server answered ${code}`))
}

async function addon(): Promise<Client> {
  const Addon = require(options.addon) as new (config: object) => AddonClient
  const client = new Addon({ connect: address, timeout: 30_000, debug_level: 1 })
  await new Promise<void>((resolve) => {
    client.on('connect', resolve)
    client.init({})
  })
  return {
    get: (path, done) => void client.a_get(path, false, answer(done)),
    set: (path, done) => void client.a_set(path, value, -1, answer(done)),
  }
}

const clients: Readonly<Record<string, () => Promise<Client>>> = {
  quorate,
  'node-zookeeper-client': nodeZookeeperClient,
  zookeeper: addon,
}

/** Runs until the time is over and all calls are answered. */
function load(run: Operation, durationMs: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const endMs = performance.now() + durationMs
    let operations = 0
    let running = calls
    const next = (path: string): void => {
      run(path, (error) => {
        if (error) return reject(error instanceof Error ? error : new Error('the call failed'))
        operations++
        if (performance.now() < endMs) next(path)
        else if (--running === 0) resolve(operations)
      })
    }
    for (let i = 0; i < calls; i++) next(`/bench/${i % nodeCount}`)
  })
}

const client = await clients[options.client]!()
const run = client[options.operation as keyof Client]
await load(run, warmUpSeconds * 1000)
const before = process.cpuUsage()
const startMs = performance.now()
const operations = await load(run, options.seconds * 1000)
const figures = {
  operationsPerSecond: (1000 * operations) / (performance.now() - startMs),
  clientCpuUsPerOperation: cpuUsSince(before) / operations,
  rssMb: Math.round(process.memoryUsage.rss() / 2 ** 20),
}
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit())
