/** The figures of one results file, reduced over its repetitions, and their Markdown form. */
import { type Environment, type Measurement, type ResultLine, warmUpCase } from './results.ts'

/** Names one figure of one case. */
export interface FigureKey {
  readonly case: string
  readonly figure: string
}

export interface Figure extends FigureKey {
  readonly title: string
}

export type Row = readonly string[]

export class Medians {
  readonly environment: Environment | undefined
  readonly measurements: readonly Measurement[]
  /** In the order in which they were measured, as are `cases`. */
  readonly servers: readonly string[]
  readonly cases: readonly string[]
  readonly #warmUps: readonly Measurement[]
  readonly #statedMachine: string | undefined

  /** @param statedMachine the machine that the page already names, which `conditions` does not repeat */
  constructor(lines: readonly ResultLine[], statedMachine?: string) {
    this.#statedMachine = statedMachine
    this.environment = lines.find((line) => line.type === 'environment')
    const all = lines.filter((line) => line.type === 'measurement')
    this.#warmUps = all.filter((line) => line.case === warmUpCase)
    this.measurements = all.filter((line) => line.case !== warmUpCase)
    this.servers = [...new Set(this.measurements.map(({ server }) => server))]
    this.cases = [...new Set(this.measurements.map((line) => line.case))]
  }

  /** The values of all repetitions, in ascending order. */
  values(server: string, { case: name, figure }: FigureKey): readonly number[] {
    return this.measurements
      .filter((line) => line.server === server && line.case === name)
      .map(({ figures }) => figures[figure])
      .filter((value) => typeof value === 'number')
      .toSorted((a, b) => a - b)
  }

  median(server: string, figure: FigureKey): number | undefined {
    return median(this.values(server, figure))
  }

  /** The median, followed by the smallest and the largest value if there are several. */
  withRange(server: string, figure: FigureKey): string {
    const values = this.values(server, figure)
    const range = values.length > 1 ? ` (${rounded(values[0])}–${rounded(values.at(-1))})` : ''
    return rounded(median(values)) + range
  }

  /** The server's name with its version, such as "etcd 3.5.16". */
  label(server: string): string {
    const line = this.measurements.find((it) => it.server === server && 'version' in it.figures)
    return line === undefined ? server : `${server} ${line.figures['version']}`.trim()
  }

  get machine(): string {
    if (this.environment === undefined) throw new Error('the results have no environment line')
    const { cpuCount, cpu, memoryGb, kernel, node } = this.environment
    const model = cpu.replaceAll(/\(R\)| Processor| @/g, '')
    const linux = /^\d+\.\d+/.exec(kernel)?.[0] ?? kernel
    return `${cpuCount} cores (${model}, ${memoryGb} GB, Linux ${linux}, Node ${node.slice(1)})`
  }

  /** A caption with the number of repetitions, the version, the machine, the date and the warm-up. */
  get conditions(): string {
    const repetitions = Math.max(...this.measurements.map(({ repetition }) => repetition))
    const runs = repetitions === 1 ? 'One run' : `Medians of ${repetitions} runs`
    const place = this.machine === this.#statedMachine ? '' : ` on ${this.machine}`
    const { version, startedAt } = this.environment!
    return `${runs} of Quorate ${version}${place}, ${startedAt.slice(0, 10)}. ${this.#warmUpNote}`.trim()
  }

  get #warmUpNote(): string {
    const hasColdPeer = this.servers.some(
      (server) =>
        /^(?:ZooKeeper|etcd)/.test(server) && !this.#warmUps.some((it) => it.server === server),
    )
    if (hasColdPeer || this.#warmUps.some(({ figures }) => figures['hasLevelled'] !== 1))
      return 'Includes warm-up.'
    if (this.#warmUps.length === 0) return ''
    const seconds = this.#warmUps.map(({ figures }) => Math.round(Number(figures['seconds'])))
    return `Warmed for ${Math.min(...seconds)}–${Math.max(...seconds)} s.`
  }

  /** The figures of `servers`, each divided by that of `base` in the same round. */
  relativeTo(
    base: string,
    servers: readonly string[] = this.servers.filter((it) => it !== base),
  ): Medians {
    const runsOf = (server: string, name: string): readonly Measurement[] =>
      this.measurements.filter((line) => line.server === server && line.case === name)
    const divided = (line: Measurement, round: number): Measurement => {
      const divisors = runsOf(base, line.case)[round]?.figures ?? {}
      const entries = Object.entries(line.figures)
        .map(([name, value]) => [name, Number(value) / Number(divisors[name])] as const)
        .filter(([name, value]) => name !== 'version' && Number.isFinite(value))
      return { ...line, figures: Object.fromEntries(entries) }
    }
    return new Medians(
      servers.flatMap((server) => this.cases.flatMap((name) => runsOf(server, name).map(divided))),
    )
  }

  /** A table with one row per figure and one column per server. */
  table(
    heading: string,
    rows: readonly Figure[],
    { showsRange = false }: { readonly showsRange?: boolean } = {},
  ): string {
    const cell = (server: string, row: Figure): string =>
      showsRange ? this.withRange(server, row) : rounded(this.median(server, row))
    return table([
      [heading, ...this.servers.map((server) => this.label(server))],
      ...rows.map((row) => [row.title, ...this.servers.map((server) => cell(server, row))]),
    ])
  }

  /** A table with every figure of the first server, and one column per case. */
  allFigures(): string {
    const names = new Set(this.measurements.flatMap(({ figures }) => Object.keys(figures)))
    const rows = [...names].map((figure) => [
      figure,
      ...this.cases.map((name) => rounded(this.median(this.servers[0]!, { case: name, figure }))),
    ])
    return `${this.conditions}\n\n${table([['Figure', ...this.cases], ...rows])}`
  }
}

/** Interpolates between neighbouring values. @returns undefined if there are no values */
function quantile(values: readonly number[], share: number): number | undefined {
  if (values.length === 0) return undefined
  const sorted = values.toSorted((a, b) => a - b)
  const position = share * (sorted.length - 1)
  const weight = position % 1
  return (1 - weight) * sorted[Math.floor(position)]! + weight * sorted[Math.ceil(position)]!
}

export function median(values: readonly number[]): number | undefined {
  return quantile(values, 0.5)
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

export function ratio(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || b === undefined || b === 0 ? undefined : a / b
}

/** Three significant digits are already more than repeated runs agree on. */
export function rounded(value: number | undefined): string {
  const digits = value !== undefined && Math.abs(value) < 10 ? 2 : 3
  return value?.toLocaleString('en', { maximumSignificantDigits: digits }) ?? '–'
}

/** A Markdown table whose first row is the heading. All columns but the first are aligned right. */
export function table([heading, ...rows]: readonly Row[]): string {
  const alignment = heading!.map((_, i) => (i === 0 ? '---' : '--:'))
  return [heading!, alignment, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
