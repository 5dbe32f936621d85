/** The arguments of `quorate snapshot`. */
import { refuseGuess } from '../arguments/guesses.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'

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

const summaryDefaults: SummaryRange = { path: '/', depthMax: 1 }

export const snapshotSyntax: Syntax<SnapshotArguments> = defineSyntax({
  name: 'snapshot',
  usage: ['DATADIR|FILE... [options]'],
  description: `Prints the nodes and sessions of snapshot files (plain, gz or snappy), like
ZooKeeper's SnapshotFormatter, and checks their checksums. cversion is printed as stored
on disk: the number of children ever created.

A data directory stands for the newest snapshot of each partition group, or with
--verify for all its snapshots.

With quorate.storage=rocksdb, a snapshot.ZXID file is only a marker for a RocksDB
checkpoint, and the command reads that checkpoint.`,
  operandsMax: Infinity,
  options: {
    json: { help: 'print one JSON object per line: nodes, sessions, then the file' },
    data: { help: 'include the data of each node, in base64' },
    verify: { help: "check each file's tree and its digest, and print one line per file" },
    summary: {
      value: '[PATH]',
      help: 'print the node count and data size of PATH (default /) and of the subtrees under it',
    },
    depth: { value: 'N', help: 'levels under PATH to print; 0 for all (default 1)' },
  },
  examples: ['--verify /var/lib/quorate', 'snapshot.2a --summary /app --depth 2'],
  exitCodes: { 0: 'all files are intact', 1: 'a file is damaged or unreadable' },
  normalize(args) {
    refuseGuess('snapshot', args)
    return joinSummaryPath(args)
  },
  parse({ json, verify, summary, depth, data }, files): SnapshotArguments {
    const parsed = {
      files,
      wantsJson: json,
      wantsData: data,
      summary: { path: parsePath(summary), depthMax: parseDepth(depth) },
    }
    if (files.length === 0) throw new Error('No snapshot file was given')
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
  },
})

/** The word after `--summary` is its path only if it starts with a slash. */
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
  throw new Error(`Invalid --summary=${path}; expected a path such as /a/b`)
}

function parseDepth(text: string | undefined): number {
  if (text === undefined) return summaryDefaults.depthMax
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new Error(`Invalid --depth ${text}; expected a number, or 0 for all levels`)
}
