/** The tables of the storage benchmark, one for each part. */
import { type Medians, ratio, rounded, type Row, table } from '../runner/medians.ts'

export type PartName = 'restart' | 'limit' | 'cached'

export const storageTables: Readonly<Record<PartName, (medians: Medians) => string>> = {
  restart: renderRestart,
  limit: renderLimit,
  cached: renderCached,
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
  const cacheMb = medians.median('RocksDB', { case: sizes[0]!, figure: 'cacheMb' })
  return captioned(
    `${medians.conditions} ZooKeeper is restarted once. RocksDB's cache is ${count(cacheMb)} MiB.`,
    [
      ['Restart', ...medians.servers.map((server) => label(medians, server))],
      ...rows('Time to serve, % (s)', 'restartMs', 1_000),
      ...rows('Peak memory, % (MiB)', 'memoryMb'),
      ...rows('Random reads per second just afterwards, %', 'readsPerSecond'),
      ...rows('Conversion, % (s)', 'migrationMs', 1_000),
    ],
  )
}

function renderLimit(medians: Medians): string {
  const { servers } = medians
  const value = (name: string, figure: string, server = 'RocksDB') =>
    medians.median(server, { case: name, figure })
  const failure = (name: string, server: string) =>
    medians.measurements.find((it) => it.server === server && it.case === name)?.figures['failure']
  const row = (title: string, cell: (server: string) => string): Row => [
    title,
    ...servers.map(cell),
  ]
  const phase = (title: string, name: string, figure: string, unit = 1): Row =>
    row(title, (server) =>
      String(failure(name, server) ?? rounded(ratio(value(name, figure, server), unit))),
    )
  const ratioToEtcd = (name: string): Row =>
    row(`Random ${name} ÷ etcd`, (server) =>
      rounded(ratio(value(name, 'perSecond', server), value(name, 'perSecond', 'etcd'))),
    )
  const total = (figure: string, server?: string): string => count(value('limit', figure, server))
  const slowestWrite = (server: string): string =>
    rounded(Math.max(...medians.cases.map((name) => value(name, 'slowestWriteMs', server) ?? 0)))
  const limit =
    value('limit', 'limitMb') === undefined
      ? 'The machine could not enforce a memory limit.'
      : `Each server is limited to ${total('limitMb')} MiB.`
  const tree = `The cache is ${total('cacheMb')} MiB, and the tree holds ${total('treeMb')} MiB in values of ${total('valueBytes')} bytes.`
  return captioned(`${medians.conditions} ${limit} ${tree}`, [
    row('Larger than memory', (server) => label(medians, server)),
    phase('Fill (creates per second)', 'fill', 'perSecond'),
    phase('Random reads per second', 'reads', 'perSecond'),
    phase('Random writes per second', 'writes', 'perSecond'),
    ratioToEtcd('reads'),
    ratioToEtcd('writes'),
    phase('Bytes written per byte stored', 'writes', 'amplification'),
    phase('Copy to a new member (s)', 'copy', 'milliseconds', 1_000),
    phase('Restart of a follower (s)', 'restart', 'milliseconds', 1_000),
    row('Slowest write (ms)', slowestWrite),
    row('Store on disk (MiB)', (server) => total('storeMb', server)),
    row('Unplanned elections', (server) => total('elections', server)),
  ])
}

function renderCached(medians: Medians): string {
  const keyCount = medians.median('RocksDB', { case: 'version', figure: 'keyCount' })
  const heading = `Operations per second, ${count(keyCount)} keys`
  const rate = (server: string, name: string) =>
    medians.median(server, { case: name, figure: 'perSecond' })
  return captioned(medians.conditions, [
    [heading, ...medians.servers.map((server) => label(medians, server))],
    ...measuredCases(medians).map((name) => [
      name,
      ...medians.servers.map((server) => rounded(rate(server, name))),
    ]),
  ])
}

function measuredCases(medians: Medians): readonly string[] {
  return medians.cases.filter((name) => name !== 'version')
}

/** The version of a storage mode is Quorate's. */
function label(medians: Medians, server: string): string {
  return medians.label(server).replace(/^(In memory|RocksDB) (.+)/, '$1 (Quorate $2)')
}

function count(value: number | undefined): string {
  return value?.toLocaleString('en', { maximumFractionDigits: 0 }) ?? '–'
}

function captioned(conditions: string, rows: readonly Row[]): string {
  return `${conditions}\n\n${table(rows)}`
}
