/** Runs a benchmark's measurements, saves them as they arrive, and prints the table. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs'
import { arch, cpus, platform, release, totalmem } from 'node:os'
import { dirname, join } from 'node:path'
import { repositoryRoot } from '../../harness/repository.ts'
import { Medians } from './medians.ts'
import type { CommonOptions } from './options.ts'
import { type Environment, type Figures, type ResultLine, shortcomings } from './results.ts'

export type Report = (name: string, figures: Figures) => void
export type Reporter = (server: string, repetition?: number) => Report
export type Render = (medians: Medians) => string

export interface Recording {
  /** Under the results directory. */
  readonly folder: string
  /** The default is a table of all figures, with one column per case. */
  readonly render?: Render
}

/**
 * The file's name ends in `.partial` until `measure` has succeeded, so a failed run keeps its results but does not reach the docs.
 * With `save: false`, a file is written only if `output` names one.
 */
export async function record(
  options: CommonOptions & { readonly save?: boolean },
  { folder, render = (medians) => medians.allFigures() }: Recording,
  measure: (reporter: Reporter) => Promise<void> | void,
): Promise<void> {
  const environment = describeEnvironment()
  const time = environment.startedAt.slice(0, 16).replace('T', '-').replace(':', '')
  const path = options.output || join(options.results, folder, `${time}-${environment.host}.jsonl`)
  const partialPath = `${path}.${process.pid}.partial`
  // The docs take their figures from the newest file, so a run under other conditions is saved only on request.
  const saves =
    (options.save !== false && !options.fsyncMs && !options.rttMs) || options.output !== ''
  if (saves && existsSync(path)) throw new Error(`${path} exists; results are not overwritten.`)
  if (saves) mkdirSync(dirname(path), { recursive: true })

  const lines: ResultLine[] = []
  const append = (line: ResultLine): void => {
    lines.push(line)
    if (saves) appendFileSync(partialPath, `${JSON.stringify(line)}\n`)
  }
  append(environment)
  try {
    await measure((server, repetition = 1) => (name, exact) => {
      const figures = shortened(exact)
      append({ type: 'measurement', server, repetition, case: name, figures })
      process.stderr.write(`${server}, run ${repetition}, ${name}: ${JSON.stringify(figures)}\n`)
    })
  } catch (error) {
    if (saves) process.stderr.write(`The run failed. Its results so far are in ${partialPath}.\n`)
    throw error
  }
  process.stdout.write(`${render(new Medians(lines))}\n\n`)
  for (const reason of shortcomings(lines)) process.stderr.write(`Not published: ${reason}\n`)
  if (!saves) return
  renameSync(partialPath, path)
  process.stderr.write(`The results are in ${path}.\n`)
}

/** Records each part in a folder of its own. A part that fails sets the exit code, and does not stop the others. */
export async function recordParts<Name extends string>(
  options: CommonOptions & { readonly only: readonly Name[] },
  { folderPrefix, tables }: { folderPrefix: string; tables: Readonly<Record<Name, Render>> },
  measure: (part: Name, reporter: Reporter) => Promise<void>,
): Promise<void> {
  if (options.output !== '' && options.only.length > 1)
    throw new Error('--output holds one part only. Choose one with --only, or use --results.')
  for (const part of options.only) {
    const recording = { folder: `${folderPrefix}-${part}`, render: tables[part] }
    try {
      await record(options, recording, (reporter) => measure(part, reporter))
    } catch (error) {
      console.error(`The part "${part}" failed:`, error)
      process.exitCode = 1
    }
  }
}

/**
 * Yields every item once per repetition, counting from 1. Each repetition starts with the next item, so that a drift in the machine's
 * speed affects all items alike.
 */
export function* rounds<Item>(
  repetitions: number,
  items: readonly Item[],
): Generator<readonly [item: Item, repetition: number]> {
  for (let round = 0; round < repetitions; round++)
    for (let i = 0; i < items.length; i++) yield [items[(round + i) % items.length]!, round + 1]
}

function shortened(figures: Figures): Figures {
  const entries = Object.entries(figures).map(([name, value]) => {
    const isFraction = typeof value === 'number' && !Number.isInteger(value)
    return [name, isFraction ? Number(value.toPrecision(6)) : value]
  })
  return Object.fromEntries(entries)
}

function describeEnvironment(): Environment {
  const manifest = readFileSync(join(repositoryRoot, 'package.json'), 'utf8')
  return {
    type: 'environment',
    startedAt: new Date().toISOString(),
    version: (JSON.parse(manifest) as { version: string }).version,
    host: `${platform()}-${arch()}-${cpus().length}cpu`,
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cpuCount: cpus().length,
    memoryGb: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    node: process.version,
  }
}
