/** What the send window costs a lock holder that is far from its server. bench/README.md describes the method. */
import { join, resolve } from 'node:path'
import { ChildProgram, type Command } from '../../harness/child-program.ts'
import { curatorClassPath } from '../../harness/foreign-programs.ts'
import { installCurator } from '../../harness/install.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { count, parseOptions, positive, someOf, zeroOrMore } from '../runner/options.ts'
import { record, type Reporter, rounds } from '../runner/record.ts'
import { runCountMin } from '../runner/results.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { javaOptions, quorate, snapshotEvery, zooKeeper } from '../servers/systems.ts'
import {
  caseOf,
  type HolderLoad,
  type LoadRequest,
  type Outcome,
  readsBesideTrickle,
  readsWithDeadline,
  writeLoads,
} from './holder-loads.ts'
import { curatorHolder, renderHolderTables } from './holder-report.ts'

interface Client {
  readonly name: string
  readonly program: ChildProgram
}

/** One load on one server. */
interface Case {
  readonly name: string
  readonly load: HolderLoad
  readonly directAddress: string
  readonly distantAddress: string
}

const standard = { rttMs: 150, warmUp: 2 }
const options = parseOptions({
  other: '',
  systems: someOf(['quorate', 'zookeeper']),
  repetitions: count(runCountMin),
  warmUp: zeroOrMore(standard.warmUp),
  rttMs: positive(standard.rttMs),
  ...javaOptions,
})

function nodeClient(checkout: string, ...flags: readonly string[]): Command {
  const script = join(import.meta.dirname, 'holder-client.ts')
  return { command: process.execPath, args: [script, '--checkout', resolve(checkout), ...flags] }
}

/** Runs with the JVM's defaults. The harness's own flags would slow it down. */
function curatorClient(): Command {
  installCurator()
  const source = join(import.meta.dirname, 'CuratorHolder.java')
  const logLevel = '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn'
  return { command: options.java, args: [logLevel, '-cp', curatorClassPath(), source] }
}

async function startClients(stack: AsyncDisposableStack): Promise<readonly Client[]> {
  const commandsByName = new Map([
    ['Quorate, holder', nodeClient(repositoryRoot)],
    ['Quorate, no lock', nodeClient(repositoryRoot, '--without-lock')],
    [curatorHolder, curatorClient()],
  ])
  if (options.other !== '') commandsByName.set('Other build, holder', nodeClient(options.other))
  const clients: Client[] = []
  for (const [name, command] of commandsByName)
    clients.push({ name, program: stack.use(await ChildProgram.start(command)) })
  return clients
}

async function startServer(cluster: Cluster, stack: AsyncDisposableStack): Promise<Case[]> {
  const { first: server, system } = cluster
  await server.restart()
  const proxy = stack.use(await TcpProxy.start(server.port, { delayMs: options.rttMs / 2 }))
  const reads = system.name === 'Quorate' ? [readsBesideTrickle, readsWithDeadline] : []
  return [...reads, ...writeLoads].map((load) => ({
    name: caseOf(load, system.name),
    load,
    directAddress: server.address,
    distantAddress: proxy.address,
  }))
}

/** Curator has no deadlines, and is the reference for writes only. */
function takesPart(client: Client, { load }: Case): boolean {
  return client.name !== curatorHolder || load.operation === 'set'
}

async function run({ name, program }: Client, request: LoadRequest): Promise<Outcome> {
  const start = program.output.length
  program.write(`${JSON.stringify(request)}\n`)
  const line = await program.eventually(`${request.name} (${name})`, () => {
    const reply = program.output.slice(start)
    return reply.endsWith('\n') ? reply : undefined
  })
  return JSON.parse(line) as Outcome
}

/** Bypasses the proxy and omits the trickle, so that the time goes into work and not into waiting. */
async function warmUp(client: Client, cases: readonly Case[]): Promise<void> {
  const own = cases.filter((it) => takesPart(client, it) && it.load.trickleMs === undefined)
  const pass = async (): Promise<void> => {
    for (const { load, directAddress } of own)
      await run(client, { ...load, address: directAddress })
  }
  // The first pass includes the start of the process, and does not count.
  await pass()
  const seconds = client.name === curatorHolder ? 3 * options.warmUp : options.warmUp
  const endMs = performance.now() + 1_000 * seconds
  while (performance.now() < endMs) await pass()
}

async function measure(clusters: readonly Cluster[], reporter: Reporter): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const cases: Case[] = []
  for (const cluster of clusters) cases.push(...(await startServer(cluster, stack)))
  const clients = await startClients(stack)
  for (const client of clients) await warmUp(client, cases)
  for (const measured of cases) {
    const participants = clients.filter((client) => takesPart(client, measured))
    for (const [client, repetition] of rounds(options.repetitions, participants)) {
      const outcome = await run(client, { ...measured.load, address: measured.distantAddress })
      reporter(client.name, repetition)(measured.name, {
        ...outcome,
        roundTrips: outcome.elapsedMs / options.rttMs,
        rttMs: options.rttMs,
        warmUp: options.warmUp,
      })
    }
  }
}

const settings = snapshotEvery(1_000_000_000)
const systems = options.systems.map((name) =>
  name === 'quorate' ? quorate('Quorate', { settings }) : zooKeeper(options, { settings }),
)
const isPublishable =
  options.other === '' &&
  systems.length === 2 &&
  options.rttMs === standard.rttMs &&
  options.warmUp >= standard.warmUp &&
  options.repetitions >= runCountMin
// Elsewhere, `rttMs` is an unusual delay between servers, and keeps the results from being saved.
const common = { ...options, rttMs: 0, save: isPublishable }
await record(common, { folder: 'holder', render: renderHolderTables }, (reporter) =>
  withClusters(common, systems, 1, (clusters) => measure(clusters, reporter)),
)
