/** The table of the `interfaces` benchmark. In its results, the field `server` names the build. */
import { type Medians, ratio, rounded, table } from '../runner/medians.ts'

/** One row per case and peer, with the worst ratio first. A build after the first adds its ratio as a column. */
export function renderInterfaceTable(medians: Medians): string {
  const [build, ...otherBuilds] = medians.servers
  const rows = medians.cases.map((key) => {
    const timesOf = (server: string) => {
      const lines = medians.measurements.filter((it) => it.server === server && it.case === key)
      const msOf = (figure: string) =>
        lines.every(({ figures }) => figure in figures)
          ? medians.median(server, { case: key, figure })
          : undefined
      return { ms: msOf('ms'), peerMs: msOf('peerMs'), ratio: ratio(msOf('ms'), msOf('peerMs')) }
    }
    const { name, input, peer } = medians.measurements.find((it) => it.case === key)!.figures
    const own = timesOf(build!)
    const figures = [own.ms, own.peerMs, own.ratio, ...otherBuilds.map((it) => timesOf(it).ratio)]
    return {
      rank: own.ratio ?? Number.MAX_VALUE,
      cells: [
        `${name}: ${input}`,
        String(peer),
        ...figures.map((value) => (value === undefined ? 'failed' : rounded(value))),
      ],
    }
  })
  const heading = ['Case', 'Compared with', 'Quorate, ms', 'Peer, ms', 'Time ÷ peer']
  const sorted = rows.toSorted((a, b) => b.rank - a.rank).map(({ cells }) => cells)
  // Short cases are repeated more often than the others.
  const runCounts = medians.cases.map(
    (key) => medians.measurements.filter((it) => it.server === build && it.case === key).length,
  )
  const fewest = Math.min(...runCounts)
  const conditions = medians.conditions.replace(/(?<=^Medians of )\d+/, (most) =>
    fewest < Number(most) ? `${fewest} to ${most}` : most,
  )
  return `${conditions}\n\n${table([[...heading, ...otherBuilds], ...sorted])}`
}
