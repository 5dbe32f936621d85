/** Starts Node's test runner with the settings that all suites share. */
import { spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export interface TestRun {
  /** The files of one batch share a process. */
  readonly batches: readonly (readonly string[])[]
  /** How many batches run at once. */
  readonly concurrency: number
  /** The time limit of each file, and of each test that sets none. */
  readonly timeoutMs: number
  /** A regular expression that selects tests by name. It must match a test in each file. */
  readonly namePattern: string | undefined
  readonly nodeFlags?: readonly string[]
}

/** Every process imports much the same sources. Node keys its cache by their content. */
export const compileCache: string = fileURLToPath(
  new URL('../node_modules/.cache/node-compile', import.meta.url),
)

/** For simulations and fast tests on a machine with no idle core: V8 spends less CPU time on collecting garbage and on optimising. */
export const lowCpuFlags: readonly string[] = [
  '--single-threaded-gc',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  '--no-turbo-inlining',
  '--no-incremental-marking',
  '--no-flush-bytecode',
  // Otherwise every 64 MB of buffers cause a full collection. Other versions may not know this flag.
  ...(process.version.startsWith('v24.') ? ['--external-memory-accounted-in-global-limit'] : []),
]

/** @throws Error if no file matches */
export function findTests(patterns: readonly string[]): readonly string[] {
  const files = globSync(patterns).toSorted((a, b) => a.localeCompare(b))
  if (files.length === 0) throw new Error(`No test file matches ${patterns.join(' ')}.`)
  return files
}

export function kindOf(file: string): 'fast' | 'slow' | 'interop' {
  if (file.startsWith('interop/')) return 'interop'
  return file.endsWith('.slow.test.ts') ? 'slow' : 'fast'
}

/** @throws Error if no file is of that kind */
export function testsOfKind(kind: string): readonly string[] {
  const all = findTests(['{{packages/*,scripts,.ci}/test,interop}/**/*.test.ts'])
  const files = all.filter((file) => kindOf(file) === kind)
  if (files.length === 0) throw new Error(`Unknown kind "${kind}". Expected fast, slow or interop.`)
  return files
}

/** @returns whether all tests passed */
export function runTests(run: TestRun): boolean {
  const { batches, concurrency, timeoutMs, namePattern, nodeFlags = [] } = run
  const folder = mkdtempSync(join(tmpdir(), 'quorate-tests-'))
  try {
    // Node starts files in the order of their names.
    const entries = batches.map((files, index) => {
      const name = files[0]!.replaceAll(/\W/g, '-')
      const entry = join(folder, `${String(index).padStart(3, '0')}-${name}.mjs`)
      writeFileSync(
        entry,
        `import { runBatch } from ${JSON.stringify(import.meta.resolve('./test-batch.ts'))}
await runBatch(${JSON.stringify(files)}, ${timeoutMs})`,
      )
      return entry
    })
    const args = ['--conditions=source', '--test', `--test-concurrency=${concurrency}`, ...entries]
    args.unshift(...nodeFlags)
    if (namePattern !== undefined) args.unshift(`--test-name-pattern=${namePattern}`)
    const env = { NODE_COMPILE_CACHE: compileCache, ...process.env }
    return spawnSync(process.execPath, args, { stdio: 'inherit', env }).status === 0
  } finally {
    rmSync(folder, { recursive: true })
  }
}
