/** The arguments of `quorate snapshot`. */
import { parseArgs } from 'node:util'

export interface SnapshotArguments {
  readonly action: 'list' | 'verify' | 'summarise'
  readonly files: readonly string[]
  readonly wantsJson: boolean
  readonly wantsData: boolean
  readonly summary: SummaryRange
}

export interface SummaryRange {
  /** The root of the subtree to summarise. */
  readonly path: string
  /** The number of levels to show below it; 0 shows all. */
  readonly depthMax: number
}

export const summaryDefaults: SummaryRange = { path: '/', depthMax: 1 }

/** @throws Error that says which argument is wrong, and what is allowed */
export function parseSnapshotArguments(args: readonly string[]): SnapshotArguments {
  const { values, positionals } = parseArgs({
    args: joinSummaryPath(args),
    allowPositionals: true,
    options: {
      json: { type: 'boolean', default: false },
      data: { type: 'boolean', default: false },
      verify: { type: 'boolean', default: false },
      summary: { type: 'string' },
      depth: { type: 'string' },
    },
  })
  const { verify, summary, depth, data } = values
  const parsed = {
    files: positionals,
    wantsJson: values.json,
    wantsData: data,
    summary: { path: parsePath(summary), depthMax: parseDepth(depth) },
  }
  if (positionals.length === 0) throw new Error('no snapshot file was given')
  if (verify && summary !== undefined) {
    throw new Error('--verify and --summary cannot be combined')
  }
  if (data && (verify || summary !== undefined)) {
    throw new Error('--data cannot be combined with --verify or --summary')
  }
  if (depth !== undefined && summary === undefined) {
    throw new Error('--depth requires --summary')
  }
  if (verify) return { ...parsed, action: 'verify' }
  return { ...parsed, action: summary === undefined ? 'list' : 'summarise' }
}

/** `parseArgs` does not support optional values. The word after `--summary` is its path if it starts with a slash. */
function joinSummaryPath(args: readonly string[]): string[] {
  const joined: string[] = []
  for (const arg of args) {
    if (joined.at(-1) === '--summary') joined.pop()
    else {
      joined.push(arg)
      continue
    }
    if (arg.startsWith('/')) joined.push(`--summary=${arg}`)
    else joined.push(`--summary=${summaryDefaults.path}`, arg)
  }
  if (joined.at(-1) === '--summary') joined.splice(-1, 1, `--summary=${summaryDefaults.path}`)
  return joined
}

function parsePath(path = summaryDefaults.path): string {
  if (path === '/' || /^(\/[^/]+)+$/.test(path)) return path
  throw new Error(`invalid --summary=${path}; expected a path such as /a/b`)
}

function parseDepth(text: string | undefined): number {
  if (text === undefined) return summaryDefaults.depthMax
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new Error(`invalid --depth ${text}; expected a number, or 0 for all levels`)
}
