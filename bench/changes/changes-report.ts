/** The cases and tables of the `changes` benchmark. */
import { type Figure, type Medians, ratio, rounded, table } from '../runner/medians.ts'
import type { Render } from '../runner/record.ts'

export type PartName = 'delivery' | 'catch-up' | 'overhead'

export const readerCounts: readonly number[] = [1, 100]
export const clusterSizes: readonly number[] = [1, 3]
export const valueSizes: readonly number[] = [100, 1_024]

const readersText = (count: number): string => (count === 1 ? '1 reader' : `${count} readers`)
const serversText = (count: number): string => (count === 1 ? 'Standalone' : `${count} servers`)

export const rateCase = (readers: number): string => `${readersText(readers)}, unpaced`
export const delayCase = (readers: number): string => `${readersText(readers)}, paced`
export const footprintCase = (servers: number): string => `${serversText(servers)}, after the loads`
export const writeCase = (servers: number, size: number): string =>
  `${serversText(servers)}, ${size} bytes`

function rowsOf(name: string, label: string, titles: Readonly<Record<string, string>>): Figure[] {
  return Object.entries(titles).map(([figure, title]) => ({
    case: name,
    figure,
    title: `${label}: ${title}`,
  }))
}

const footprintTitles = {
  residentMb: 'resident memory per server (MiB)',
  historyMemoryMb: 'history in memory (MiB)',
  historyDiskMb: 'history on disk (MiB)',
}

function renderDelivery(medians: Medians): string {
  const rates = readerCounts.flatMap((readers) =>
    rowsOf(rateCase(readers), readersText(readers), {
      deliveredPerSecond: 'changes delivered per second',
    }),
  )
  const delays = readerCounts.flatMap((readers) =>
    rowsOf(delayCase(readers), readersText(readers), {
      writesPerSecond: 'paced writes per second',
      sinceSendP50Ms: 'median delay from sending the write (ms)',
      sinceSendP99Ms: 'p99 delay from sending the write (ms)',
      sinceReplyP99Ms: 'p99 delay from its reply (ms)',
    }),
  )
  return `${medians.conditions}\n\n${medians.table('Three servers', [...rates, ...delays], { showsRange: true })}`
}

function renderCatchUp(medians: Medians): string {
  const [on, off] = medians.servers as [string, string]
  const times = rowsOf('exact', 'Exact again', {
    sinceConnectMs: 'after reconnecting (ms)',
    sinceCutMs: 'after losing the connection (ms)',
  })
  const [connected, cut] = times.map((row) =>
    rounded(ratio(medians.median(off, row), medians.median(on, row))),
  )
  const nodes = rounded(medians.median(on, { case: 'filled', figure: 'nodes' }))
  const rows = [...times, ...rowsOf('filled', 'After the creations', footprintTitles)]
  return [
    medians.conditions,
    medians.table(`A cache of ${nodes} nodes`, rows, { showsRange: true }),
    `The stream is ${connected} times as fast as rereading, or ${cut} times including the reconnection.`,
  ].join('\n\n')
}

function renderOverhead(medians: Medians): string {
  const [on, off] = medians.servers as [string, string]
  const change = (name: string, figure: string): string => {
    const key = { case: name, figure }
    const percent = 100 * (ratio(medians.median(on, key), medians.median(off, key))! - 1)
    return `${percent > 0 ? '+' : ''}${percent.toFixed(1)}%`
  }
  const rates = clusterSizes
    .flatMap((servers) => valueSizes.map((size) => writeCase(servers, size)))
    .map((name) => [
      name,
      ...[on, off].map((server) => medians.withRange(server, { case: name, figure: 'perSecond' })),
      change(name, 'perSecond'),
      change(name, 'cpuUsPerWrite'),
    ])
  const footprints = clusterSizes.flatMap((servers) =>
    rowsOf(footprintCase(servers), serversText(servers), footprintTitles),
  )
  return [
    medians.conditions,
    table([['Writes per second', on, off, 'Difference', 'CPU time per write'], ...rates]),
    medians.table('After the loads', footprints, { showsRange: true }),
  ].join('\n\n')
}

export const changeTables: Readonly<Record<PartName, Render>> = {
  delivery: renderDelivery,
  'catch-up': renderCatchUp,
  overhead: renderOverhead,
}
