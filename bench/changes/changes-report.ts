/** The cases and tables of the `changes` benchmark. */
import { type Figure, type Medians, rounded } from '../runner/medians.ts'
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

function renderDelivery(medians: Medians): string {
  const rates = readerCounts.flatMap((readers) =>
    rowsOf(rateCase(readers), readersText(readers), {
      deliveredPerSecond: 'changes delivered per second',
    }),
  )
  const delays = readerCounts.flatMap((readers) =>
    rowsOf(delayCase(readers), readersText(readers), {
      sinceSendP50Ms: 'median delay (ms)',
      sinceSendP99Ms: 'p99 delay (ms)',
    }),
  )
  return `${medians.conditions}\n\n${medians.table('Three servers', [...rates, ...delays], { showsRange: true })}`
}

function renderCatchUp(medians: Medians): string {
  const times = rowsOf('exact', 'Exact again', {
    sinceConnectMs: 'after reconnecting (ms)',
    sinceCutMs: 'after losing the connection (ms)',
  })
  const nodes = rounded(medians.median(medians.servers[0]!, { case: 'filled', figure: 'nodes' }))
  return `${medians.conditions}\n\n${medians.table(`A cache of ${nodes} nodes`, times, { showsRange: true })}`
}

function renderOverhead(medians: Medians): string {
  const rows = clusterSizes
    .flatMap((servers) => valueSizes.map((size) => writeCase(servers, size)))
    .map((name) => ({ title: name, case: name, figure: 'perSecond' }))
  return `${medians.conditions}\n\n${medians.relativeTo('History off').table('Pipelined writes ÷ history off', rows, { showsRange: true })}`
}

export const changeTables: Readonly<Record<PartName, Render>> = {
  delivery: renderDelivery,
  'catch-up': renderCatchUp,
  overhead: renderOverhead,
}
