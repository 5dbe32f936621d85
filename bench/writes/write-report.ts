/** The tables of the `writes` benchmark. */
import { type Medians, rounded, table } from '../runner/medians.ts'

const publishedCases = /^(?:local, 1x1|fsync-(?:5|10), 9x1|fsync-20, .*)$/

export function renderPublishedWrites(medians: Medians): string {
  const cases = medians.cases.filter((name) => publishedCases.test(name))
  const servers = medians.servers.slice(0, 2)
  const latencies = cases
    .filter((name) => /^fsync-20, (?:9x1|50x1|250)/.test(name))
    .map((name) => [
      name,
      ...servers.map((server) =>
        ['p50Ms', 'p99Ms']
          .map((figure) => rounded(medians.median(server, { case: name, figure })))
          .join(', '),
      ),
    ])
  const rates = renderWriteTable(
    medians,
    cases.filter((name) => !name.endsWith('/s')),
  )
  return `${rates}\n\n${table([['Median and p99 latency, ms', ...servers], ...latencies])}`
}

/** A further row for the table that compares Quorate, ZooKeeper and etcd. */
export function renderNetworkDiskRow(medians: Medians): string {
  const rate = { case: 'fsync-10, 9x1', figure: 'perSecond' }
  const rates = medians.servers.slice(0, 2).map((server) => rounded(medians.median(server, rate)))
  return `| Writes per second on a network disk | ${rates.join(' | ')} | – |`
}

export function renderWriteTable(
  medians: Medians,
  cases: readonly string[] = medians.cases,
): string {
  const [own, other] = medians.servers as [string, string]
  const ratios = medians.relativeTo(other)
  const rows = cases.map((name) => {
    const rate = { case: name, figure: 'perSecond' }
    const rates = [own, other].map((server) => medians.withRange(server, rate))
    return [name, ...rates, twoDecimals(ratios.median(own, rate))]
  })
  const heading = ['Writes per second', medians.label(own), medians.label(other), 'Median ratio']
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}

/** Every load's rate and latency, and their ratios to those of each other system. */
export function renderAllWrites(medians: Medians): string {
  const [own, ...others] = medians.servers as [string, ...string[]]
  const titles = { perSecond: 'Rate', p50Ms: 'p50', p99Ms: 'p99' }
  const ratios = others.map((other) => medians.relativeTo(other))
  const rows = medians.cases.map((name) => {
    const keys = Object.keys(titles).map((figure) => ({ case: name, figure }))
    return [
      name,
      ...keys.map((key) => rounded(medians.median(own, key))),
      twoDecimals(medians.median(own, { case: name, figure: 'p50Fsyncs' })),
      ...ratios.flatMap((it) => keys.map((key) => twoDecimals(it.median(own, key)))),
    ]
  })
  const heading = [own, 'Writes per second', 'p50, ms', 'p99, ms', 'p50, fsyncs']
  for (const other of others) heading.push(...Object.values(titles).map((it) => `${it} ÷ ${other}`))
  return `${medians.conditions}\n\n${table([heading, ...rows])}`
}

function twoDecimals(value: number | undefined): string {
  return value?.toFixed(2) ?? '–'
}
