/**
 * The parts `client` and `recipes`: Quorate's client on three Quorate servers, and Curator on three ZooKeeper servers. Each client is a
 * subprocess that reads one {@link LoadRequest} per line, and prints the milliseconds that it took.
 */
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { ZooKeeper } from '@quorate/client'
import { ChildProgram, type Command } from '../../harness/child-program.ts'
import { curatorClassPath } from '../../harness/foreign-programs.ts'
import { installCurator } from '../../harness/install.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { quorate, zooKeeper } from '../servers/systems.ts'
import type { Part, Plan, Run } from './case.ts'
import {
  clientCases,
  type LibraryCase,
  recipeCases,
  warmingWork,
  type Work,
} from './library-cases.ts'

export interface LoadRequest extends Required<Work> {
  /** The load's node, which exists. */
  readonly path: string
}

/** As in the other benchmarks, a JVM warms up for three times as long. */
const jvmWarmUpFactor = 3
/** The share of the warm-up that each case gets in addition. */
const caseWarmUpShare = 1 / 40
const createsPerTransaction = 1_000

export const client: Part = partOf(clientCases)
export const recipes: Part = partOf(recipeCases)

function partOf(casesOf: (many: number) => readonly LibraryCase[]): Part {
  return (plan, time) => {
    const systems = [quorate('Quorate', { checkout: plan.checkout }), zooKeeper(plan)]
    return withClusters(plan, systems, 3, async ([ownServers, peerServers]) => {
      await using own = await LoadClient.start(ownServers!, nodeCommand(plan), plan.warmUp)
      await using peer = await LoadClient.start(
        peerServers!,
        curatorCommand(plan),
        plan.warmUp * jvmWarmUpFactor,
      )
      // ZooKeeper's client accepts replies of up to 1 MB, which limits a listing.
      for (const measured of casesOf(Math.ceil(plan.nodes / 10))) {
        const { name, input, plain } = measured
        const peersByName =
          plain === undefined
            ? { 'Curator on ZooKeeper': peer.runOf(measured) }
            : { 'plain requests': own.runOf({ ...measured, load: plain }) }
        await time({ name, input, run: own.runOf(measured), peersByName })
      }
    })
  }
}

function nodeCommand({ checkout }: Plan): Command {
  return {
    command: process.execPath,
    args: [join(import.meta.dirname, 'library-loads.ts'), checkout],
  }
}

/** Runs with the JVM's defaults. The harness's own flags would slow it down. */
function curatorCommand({ java }: Plan): Command {
  installCurator()
  const source = join(import.meta.dirname, 'CuratorLoads.java')
  const logLevel = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'
  return { command: java, args: [logLevel, '-cp', curatorClassPath(), source] }
}

type Prepared = Work & Pick<LibraryCase, 'children'>

class LoadClient implements AsyncDisposable {
  readonly #program: ChildProgram
  readonly #replies: AsyncIterator<string>
  /** Creates the nodes that the loads start from. */
  readonly #zk: ZooKeeper
  readonly #warmUpMs: number
  #pathCount = 0

  private constructor(program: ChildProgram, address: string, warmUpMs: number) {
    this.#program = program
    this.#replies = createInterface({ input: program.child.stdout! })[Symbol.asyncIterator]()
    this.#zk = new ZooKeeper(address)
    this.#warmUpMs = warmUpMs
  }

  /** Starts the servers too. Sessions take them in turn, followers first, so that both systems are used alike. */
  static async start(
    cluster: Cluster,
    { command, args }: Command,
    warmUpSeconds: number,
  ): Promise<LoadClient> {
    await Promise.all(cluster.members.map((server) => server.restart()))
    const leader = await cluster.leader()
    const addresses = [...cluster.members.filter((it) => it !== leader), leader!].map(
      (it) => it.address,
    )
    const program = await ChildProgram.start({ command, args: [...args, ...addresses] })
    const started = new LoadClient(program, leader!.address, 1_000 * warmUpSeconds)
    // The first request waits for the start of the process, and does not count.
    await started.#send(await started.#prepare({ load: 'exists', steps: 1 }))
    await started.#warmUp(await Promise.all(warmingWork.map((it) => started.#prepare(it))), 1)
    return started
  }

  runOf(work: Prepared): Run {
    let request: LoadRequest | undefined
    return async () => {
      if (request === undefined) {
        request = await this.#prepare(work)
        await this.#warmUp([request], caseWarmUpShare)
      }
      return await this.#send(request)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.kill()
    await this.#zk.close()
  }

  async #prepare({
    load,
    steps,
    workers = 1,
    size = 0,
    children = [0, 'n'],
  }: Prepared): Promise<LoadRequest> {
    const path = `/${load}-${this.#pathCount++}`
    const [count, prefix] = children
    await this.#zk.create(join(path, prefix, '..'), '', { createParents: true })
    for (let id = 0; id < count;) {
      const transaction = this.#zk.transaction()
      do transaction.create(join(path, prefix), instanceJson(id), { sequential: true })
      while (++id < count && id % createsPerTransaction !== 0)
      await transaction.commit()
    }
    return { load, steps, workers, size, path }
  }

  async #warmUp(requests: readonly LoadRequest[], share: number): Promise<void> {
    const endMs = performance.now() + share * this.#warmUpMs
    while (performance.now() < endMs) for (const request of requests) await this.#send(request)
  }

  async #send(request: LoadRequest): Promise<number> {
    this.#program.write(`${JSON.stringify(request)}\n`)
    const { value = this.#program.logTail() } = await this.#replies.next()
    if (!(Number(value) > 0)) throw new Error(`The load ${request.load} failed: ${value}`)
    return Number(value)
  }
}

/** Every prepared node holds a service instance. Only service discovery parses it. */
function instanceJson(id: number): string {
  const instance = { name: 'api', id: String(id), address: 'localhost', port: 80 }
  return JSON.stringify({
    ...instance,
    registrationTimeUTC: 0,
    serviceType: 'DYNAMIC',
    enabled: true,
  })
}
