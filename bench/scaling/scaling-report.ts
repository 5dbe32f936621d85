/** The table of the scaling benchmark. */
import { type Medians, rounded, sum, table } from '../runner/medians.ts'

export const observersMax = 4

const extrapolatedObservers = 20

type Cell = (server: string) => string

export function renderScalingTable(medians: Medians): string {
  const largest = (name: string, figure: string): Cell => {
    return (server) => rounded(medians.values(server, { case: name, figure }).at(-1))
  }
  const shares = (size: number): Cell => {
    return (server) =>
      Array.from({ length: size }, (_, index) =>
        medians.median(server, { case: `shares of ${size}`, figure: `${index + 1}` })?.toFixed(0),
      ).join(', ')
  }
  const cost = (observers: number): Cell => {
    return (server) => rounded(medians.median(server, costFigure(observers)))
  }
  const extrapolated: Cell = (server) => {
    const { base, slope, error } = costLine(medians, server)
    return slope > 2 * error ? rounded(base + slope * extrapolatedObservers) : 'too noisy'
  }
  const fitted: Cell = (server) => {
    const { slope, error } = costLine(medians, server)
    return `${rounded(slope)} ± ${rounded(error)}`
  }
  const nodes = largest('idle join', 'nodeCount')(medians.servers[0]!)
  const rows: readonly (readonly [string, Cell])[] = [
    [`Join with ${nodes} znodes, idle, slowest of 2 (ms)`, largest('idle join', 'milliseconds')],
    [
      `The same under load, slowest of ${observersMax} (ms)`,
      largest('loaded join', 'milliseconds'),
    ],
    ['Longest write pause, 3 → 7 → 3 servers (ms)', largest('cycle', 'ensembleMs')],
    ['Longest write pause, leader failover (ms)', largest('failover', 'ensembleMs')],
    ['Slowest single write, 3 → 7 → 3 servers (ms)', largest('cycle', 'sessionMs')],
    ['Slowest single write, leader failover (ms)', largest('failover', 'sessionMs')],
    ['Acknowledged writes, all verified', largest('verified', 'writeCount')],
    ['Share of requests, each of 3 servers (%)', shares(3)],
    ['Share of requests, each of 7 servers (%)', shares(3 + observersMax)],
    ['Leader CPU per write, no observers (µs)', cost(0)],
    [`Leader CPU per write, ${observersMax} observers (µs)`, cost(observersMax)],
    ['Added per observer, ± standard error (µs)', fitted],
    [`Extrapolated, not measured: ${extrapolatedObservers} observers (µs)`, extrapolated],
  ]
  const cells = rows.map(([title, cell]) => [title, ...medians.servers.map(cell)])
  return `${medians.conditions}\n\n${table([['Scaling', ...medians.servers], ...cells])}`
}

function costFigure(observers: number) {
  return { case: `cost with ${observers}`, figure: 'microseconds' }
}

/** The least-squares line of the leader's cost over the number of observers, with the standard error of its slope. */
function costLine(medians: Medians, server: string) {
  const points = Array.from({ length: observersMax + 1 }, (_, x) =>
    medians.values(server, costFigure(x)).map((y) => ({ x, y })),
  ).flat()
  const mean = (term: (point: { x: number; y: number }) => number): number =>
    sum(points.map(term)) / points.length
  const meanX = mean(({ x }) => x)
  const meanY = mean(({ y }) => y)
  const varianceX = mean(({ x }) => (x - meanX) ** 2)
  const slope = mean(({ x, y }) => (x - meanX) * (y - meanY)) / varianceX
  const base = meanY - slope * meanX
  const residual = mean(({ x, y }) => (y - base - slope * x) ** 2)
  return { base, slope, error: Math.sqrt(residual / varianceX / (points.length - 2)) }
}
