/** An SVG chart of server 1 over time. */
import { type Evidence, quantile } from './judgement/evidence.ts'

const panels = [
  { title: 'Memory (MiB)', series: ['resident', 'buffers', 'heap'] },
  { title: 'Descriptors and threads', series: ['connections', 'other descriptors', 'threads'] },
  { title: 'Disk (MiB)', series: ['dataDir', 'version-2', 'changes', 'undo-1', 'backups'] },
  { title: 'Write latency in each 5 s (ms)', series: ['median', 'slowest'], isLogarithmic: true },
]
const colours = ['#0969da', '#bc4c00', '#1a7f37', '#8250df', '#57606a']
const width = 740
const height = 120
const panelHeight = 180

export function renderChart(evidence: Evidence, title: string): string {
  const count = (name: string): string => evidence.samples.at(-1)![name]!.toLocaleString('en')
  const total = 85 + panels.length * panelHeight
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="832" height="${total}" viewBox="0 0 832 ${total}" role="img" font-family="sans-serif" font-size="13" fill="#1f2328">`,
    `<rect width="832" height="${total}" fill="#fff"/>`,
    `<text x="60" y="24" font-weight="bold">${title}</text>`,
    `<text x="60" y="44">${count('transactions')} transactions, ${count('sessions')} sessions, ${count('events')} checked watch events, ${count('locks')} lock acquisitions</text>`,
    '<text x="60" y="64">Shaded: this server leads. K: another is killed. S: another is stopped. T: the leadership is transferred.</text>',
    ...panels.flatMap((it, at) => [
      `<g transform="translate(60 ${115 + at * panelHeight})">`,
      ...panel(evidence, it),
      '</g>',
    ]),
    '</svg>\n',
  ].join('\n')
}

function panel(
  { samples, faults }: Evidence,
  { title, series, isLogarithmic }: (typeof panels)[number],
): string[] {
  const start = samples[0]!.time
  const end = samples.at(-1)!.time + 1
  const largest = quantile(
    samples.flatMap((it) => series.map((name) => it[name])),
    1,
  )
  const unit = 10 ** Math.floor(Math.log10(largest / 4))
  const step = Math.ceil(largest / 4 / unit) * unit
  const ticks = [0, 1, 2, 3, 4].map((at) => (isLogarithmic ? 10 ** at : at * step))
  const x = (time: number): string => ((width * (time - start)) / (end - start)).toFixed(1)
  const y = (value: number): string =>
    (height * (1 - (isLogarithmic ? Math.log10(value) : value / step) / 4)).toFixed(1)
  const points = (name: string, place = y): string =>
    samples
      .filter((it) => Number.isFinite(it[name]))
      .map((it) => `${x(it.time)},${place(it[name]!)}`)
      .join(' ')
  const legend = series.map((name, at) => `<tspan fill="${colours[at]}"> ■ ${name}</tspan>`)
  return [
    `<text y="-18" font-weight="bold">${title}</text>`,
    `<text x="${width}" y="-18" text-anchor="end">${legend.join('')}</text>`,
    `<polygon fill="#eef3f8" points="0,${height} ${points('leads', (it) => `${height * (1 - it)}`)} ${width},${height}"/>`,
    ...ticks.map(
      (it) =>
        `<path d="M0 ${y(it)}h${width}" stroke="#d0d7de"/><text x="-6" y="${y(it)}" dy="4" text-anchor="end">${it}</text>`,
    ),
    ...[0, 1, 2, 3].map(
      (at) =>
        `<text x="${(at * width) / 3}" y="${height + 17}" text-anchor="middle">${Math.round((at * (end - start)) / 180_000)} min</text>`,
    ),
    ...faults
      .slice(1)
      .map(
        ({ kind, time }) =>
          `<text x="${x(time)}" y="-3" font-size="9" text-anchor="middle">${kind[0]!.toUpperCase()}</text>`,
      ),
    ...series.map(
      (name, at) => `<polyline fill="none" stroke="${colours[at]}" points="${points(name)}"/>`,
    ),
  ]
}
