/** The table of the `idle` benchmark. */
import { type Medians, rounded, table } from '../runner/medians.ts'

export function renderIdleTable(medians: Medians): string {
  const ratios = medians.relativeTo('ZooKeeper')
  const heading = [
    'Idle CPU per server, % of a core',
    ...medians.servers.map((server) => medians.label(server)),
    ...ratios.servers.map((server) => `${server} ÷ ZooKeeper`),
  ]
  const rows = medians.cases.map((name) => [
    name,
    ...[medians, ratios].flatMap((it) =>
      it.servers.map((server) => rounded(it.median(server, { case: name, figure: 'cpuPercent' }))),
    ),
  ])
  // The servers have served a load, although not by the rule for rates.
  const conditions = medians.conditions.replace(' Includes warm-up.', '')
  return `${conditions}\n\n${table([heading, ...rows])}`
}
