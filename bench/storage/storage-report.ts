/** The tables of the storage benchmark, one for each part. */
import { type Medians, ratio, rounded, type Row, table } from '../runner/medians.ts'

export type PartName = 'restart' | 'limit' | 'cached' | 'durable'

export const storageTables: Readonly<Record<PartName, (medians: Medians) => string>> = {
  restart: renderRestart,
  limit: renderLimit,
  cached: (medians) =>
    renderRates(
      medians,
      `Operations per second, ${count(medians.median('RocksDB', { case: 'version', figure: 'keyCount' }))} keys`,
      [
        ['RocksDB', 'In memory'],
        ['RocksDB', 'etcd'],
      ],
    ),
  durable: (medians) => renderRates(medians, 'Durable writes per second', [['Quorate', 'Valkey']]),
}

function renderRestart(medians: Medians): string {
  const sizes = measuredCases(medians)
  const row = (title: string, value: (server: string) => number | undefined): Row => [
    title,
    ...medians.servers.map((server) => rounded(value(server))),
  ]
  const rows = (title: string, figure: string, unit = 1): Row[] =>
    sizes.map((size) =>
      row(title.replace('%', `${count(Number(size))} znodes`), (server) =>
        ratio(medians.median(server, { case: size, figure }), unit),
      ),
    )
  const growth = sizes.slice(1).map((size, i) =>
    row(`Restart time, ${count(Number(size))} ÷ ${count(Number(sizes[i]))} znodes`, (server) => {
      const [small, large] = [sizes[i]!, size].map((name) =>
        medians.median(server, { case: name, figure: 'restartMs' }),
      )
      return ratio(large, small)
    }),
  )
  const cacheMb = medians.median('RocksDB', { case: sizes[0]!, figure: 'cacheMb' })
  return captioned(
    `${medians.conditions} ZooKeeper is restarted once. The cache of RocksDB storage is ${count(cacheMb)} MiB.`,
    [
      ['Restart', ...medians.servers.map((server) => label(medians, server))],
      ...rows('Time to serve, % (s)', 'restartMs', 1_000),
      ...growth,
      ...rows('Peak resident memory, % (MiB)', 'memoryMb'),
      ...rows('Random reads per second, %', 'readsPerSecond'),
      ...rows('Migration from a snapshot, % (s)', 'migrationMs', 1_000),
    ],
  )
}

function renderLimit(medians: Medians): string {
  const value = (name: string, figure: string) => medians.median('RocksDB', { case: name, figure })
  const phase = (title: string, name: string, figure: string, unit = 1): Row => [
    title,
    rounded(ratio(value(name, figure), unit)),
    rounded(value(name, 'slowestWriteMs')),
  ]
  const total = (figure: string): string => count(value('limit', figure))
  const limit =
    value('limit', 'limitMb') === undefined
      ? 'The machine could not enforce a memory limit.'
      : `Each server is limited to ${total('limitMb')} MiB.`
  const tree = `The cache is ${total('cacheMb')} MiB, and the tree holds ${total('treeMb')} MiB in values of ${total('valueBytes')} bytes.`
  return captioned(`${medians.conditions} ${limit} ${tree}`, [
    ['Larger than memory', 'Result', 'Slowest write (ms)'],
    phase('Fill (creates per second)', 'fill', 'perSecond'),
    phase('Random reads per second', 'reads', 'perSecond'),
    phase('Random writes per second', 'writes', 'perSecond'),
    phase('Copy to a new member (s)', 'copy', 'milliseconds', 1_000),
    phase('Restart of a follower (s)', 'restart', 'milliseconds', 1_000),
    ['Store on disk (MiB)', total('storeMb'), ''],
    ['Peak resident memory of a server (MiB)', total('memoryMb'), ''],
    ['Unplanned elections', total('elections'), ''],
  ])
}

/** @param ratios pairs of servers whose rates are divided */
function renderRates(
  medians: Medians,
  heading: string,
  ratios: readonly (readonly [string, string])[],
): string {
  const rate = (server: string, name: string) =>
    medians.median(server, { case: name, figure: 'perSecond' })
  return captioned(medians.conditions, [
    [
      heading,
      ...medians.servers.map((server) => label(medians, server)),
      ...ratios.map((pair) => pair.join(' ÷ ')),
    ],
    ...measuredCases(medians).map((name) => [
      name,
      ...medians.servers.map((server) => rounded(rate(server, name))),
      ...ratios.map(([a, b]) => rounded(ratio(rate(a, name), rate(b, name)))),
    ]),
  ])
}

function measuredCases(medians: Medians): readonly string[] {
  return medians.cases.filter((name) => name !== 'version')
}

/** A storage mode has no version of its own. */
function label(medians: Medians, server: string): string {
  return server === 'In memory' || server === 'RocksDB' ? server : medians.label(server)
}

function count(value: number | undefined): string {
  return value?.toLocaleString('en', { maximumFractionDigits: 0 }) ?? '–'
}

function captioned(conditions: string, rows: readonly Row[]): string {
  return `${conditions}\n\n${table(rows)}`
}
