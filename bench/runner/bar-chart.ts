/** An SVG chart: one panel of horizontal bars per figure, each with its own scale, starting at zero. */
import { type Figure, type Medians, rounded } from './medians.ts'

const columns = 2
const panelWidth = 400
const labelWidth = 95
const barWidthMax = 225
const barHeight = 18
const rowHeight = 24
const titleHeight = 30
const margin = 16

/** @param isSubject whether a server's bar is highlighted */
export function renderBarChart(
  medians: Medians,
  figures: readonly Figure[],
  isSubject: (server: string) => boolean,
): string {
  const panelHeight = titleHeight + medians.servers.length * rowHeight + margin
  const width = columns * panelWidth + margin
  const height = Math.ceil(figures.length / columns) * panelHeight + margin
  const panels = figures.flatMap((figure, i) => {
    const x = margin + (i % columns) * panelWidth
    const y = margin + Math.floor(i / columns) * panelHeight
    return [`<g transform="translate(${x} ${y})">`, ...panel(medians, figure, isSubject), '</g>']
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" font-family="sans-serif" font-size="13" fill="#1f2328">`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...panels,
    '</svg>',
  ].join('\n')
}

function panel(
  medians: Medians,
  figure: Figure,
  isSubject: (server: string) => boolean,
): readonly string[] {
  const values = medians.servers.map((server) => medians.median(server, figure))
  const largest = Math.max(...values.map((value) => value ?? 0), Number.MIN_VALUE)
  const bars = medians.servers.flatMap((server, row) => {
    const top = titleHeight + row * rowHeight
    const width = Math.max(1, Math.round((barWidthMax * (values[row] ?? 0)) / largest))
    const fill = isSubject(server) ? '#0969da' : '#8c959f'
    return [
      `<text y="${top + 14}">${server}</text>`,
      `<rect x="${labelWidth}" y="${top}" width="${width}" height="${barHeight}" fill="${fill}"/>`,
      `<text x="${labelWidth + width + 6}" y="${top + 14}">${rounded(values[row])}</text>`,
    ]
  })
  return [`<text y="16" font-weight="bold">${figure.title}</text>`, ...bars]
}
