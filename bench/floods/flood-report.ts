/** The table of the `floods` benchmark. */
import { type Medians, rounded, sum, table } from '../runner/medians.ts'
import { floodKinds } from './flood-kinds.ts'

const faults = {
  floodFailures: 'failed requests of the flood',
  floodDisconnects: 'lost connections of the flood',
  quietFailures: 'failed or unanswered requests of the quiet client',
  quietDisconnects: 'lost connections of the quiet client',
  exitedServers: 'servers that exited',
  abortedRuns: 'runs that could not be completed',
}

export function renderFairness(medians: Medians): string {
  const kinds = floodKinds.filter((kind) => medians.cases.includes(kind))
  const runs = kinds.flatMap((kind) => medians.servers.map((server) => ({ kind, server })))
  const rows = kinds.map((kind) => [
    kind,
    ...medians.servers.map((server) => {
      const of = (figure: string): string => rounded(medians.median(server, { case: kind, figure }))
      return `${of('writeP99Ms')} / ${of('readP99Ms')} at ${of('sharedPerSecond')}`
    }),
  ])
  const notes = runs.flatMap(({ kind, server }) =>
    Object.entries(faults).flatMap(([figure, title]) => {
      const total = sum(medians.values(server, { case: kind, figure }))
      return total === 0 ? [] : [`- ${kind}, ${server}: ${title}: ${rounded(total)}`]
    }),
  )
  return [
    medians.conditions,
    table([['Flood', ...medians.servers.map((server) => medians.label(server))], ...rows]),
    notes.join('\n') || 'No request failed, and no connection was lost.',
  ].join('\n\n')
}
