/**
 * Compares Node clients against one server, with pipelined reads and writes of 100 bytes. Ratios are taken within each round, so that
 * changes in the machine's speed cancel out. The npm package `zookeeper` is compiled at the first run, and left out if that fails.
 */
import { join } from 'node:path'
import { ZooKeeper } from '@quorate/client'
import { repositoryRoot } from '../../harness/repository.ts'
import { median, type Medians, rounded, table } from '../runner/medians.ts'
import { count, parseOptions, positive } from '../runner/options.ts'
import { record, rounds } from '../runner/record.ts'
import { withCluster } from '../servers/cluster.ts'
import { quorate, snapshotEvery } from '../servers/systems.ts'
import { measureInSubprocess } from './subprocess.ts'

const options = parseOptions({
  repetitions: count(5),
  seconds: positive(4),
  underWay: count(1_000),
})
const addon = await installedAddon()
const clients = ['quorate', 'node-zookeeper-client', ...(addon === '' ? [] : ['zookeeper'])]

/** The folder of the addon, or '' without it. */
async function installedAddon(): Promise<string> {
  const { installAddon } = await import(join(repositoryRoot, 'interop/foreign/addon.ts'))
  try {
    return installAddon()
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`)
    return ''
  }
}

async function createNodes(address: string): Promise<void> {
  await using zk = new ZooKeeper(address)
  await zk.create('/bench')
  await Promise.all(
    Array.from({ length: 100 }, (_, i) => zk.create(`/bench/${i}`, 'x'.repeat(100))),
  )
}

function render(medians: Medians): string {
  const cells = (operation: string, client: string, figure: string): readonly string[] => {
    const byRound = (server: string): readonly number[] =>
      medians.measurements
        .filter((line) => line.server === server && line.case === operation)
        .map(({ figures }) => Number(figures[figure]))
    const ratios = byRound('quorate').map((value, i) => value / byRound(client)[i]!)
    return [rounded(median(byRound(client))), median(ratios)!.toFixed(2)]
  }
  const rows = medians.cases.flatMap((operation) =>
    clients.map((client) => [
      `${operation}, ${client}`,
      ...cells(operation, client, 'operationsPerSecond'),
      ...cells(operation, client, 'clientCpuUsPerOperation'),
    ]),
  )
  const ratio = 'Quorate ÷ this client'
  return table([['Operation', 'Per second', ratio, 'CPU µs per operation', ratio], ...rows])
}

const system = quorate('quorate', { settings: snapshotEvery(1_000_000_000) })
await record(options, { folder: 'clients', render }, (reporter) =>
  withCluster(options, system, 1, async ({ first: server }) => {
    await server.restart()
    await createNodes(server.address)
    const script = join(import.meta.dirname, 'client-load.ts')
    const load = { address: server.address, calls: options.underWay, seconds: options.seconds }
    for (const operation of ['get', 'set'])
      for (const [client, repetition] of rounds(options.repetitions, clients)) {
        const figures = await measureInSubprocess(script, { ...load, client, operation, addon })
        reporter(client, repetition)(operation, figures)
      }
  }),
)
