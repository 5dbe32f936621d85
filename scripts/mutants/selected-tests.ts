/** Takes the place of `node:test`, so that a process can run some tests of a file, many times. */
import * as runner from 'node:test'
import { pathToFileURL } from 'node:url'

export { after, afterEach, before, beforeEach, mock } from 'node:test'

type Context = runner.TestContext & { readonly passed?: boolean }
type Declare = (...args: unknown[]) => Promise<void>

interface Selection {
  /** The positions of the tests in their file. Default: all. */
  readonly positions: readonly number[] | undefined
  /** Called after each test, and with no position after the code that tests may share. */
  readonly ran: (position?: number) => void
}

let run: Selection & { declared: number; selected: number; readonly contexts: Context[] }
let importCount = 0

export async function test(...args: unknown[]): Promise<void> {
  const { positions, contexts, ran } = run
  const position = run.declared++
  const body = args.pop() as (context: Context) => unknown
  const isSkipped = Boolean((args[1] as runner.TestOptions | undefined)?.skip)
  if (isSkipped || positions?.includes(position) === false) return
  run.selected++
  await (runner.test as Declare)(...args, async (context: Context) => {
    if (contexts.at(-1)?.passed === false) return
    contexts.push(context)
    ran()
    await body(context)
    ran(position)
  })
}
Object.assign(test, { mock: runner.mock })
export { test as it }

/** Ignores the options, because concurrent tests could not be told apart. */
export const describe: Declare = (name, ...rest) => (runner.describe as Declare)(name, rest.at(-1))

/** @returns what failed */
export async function runFile(file: string, selection: Selection): Promise<string | undefined> {
  run = { ...selection, declared: 0, selected: 0, contexts: [] }
  importCount++
  let isImported = false
  await runner.describe(file, async () => {
    await import(`${pathToFileURL(file).href}?${importCount}`)
    isImported = true
  })
  selection.ran()
  const isComplete = isImported && run.contexts.length === run.selected
  return run.contexts.find((it) => !it.passed)?.name ?? (isComplete ? undefined : 'its set-up')
}
