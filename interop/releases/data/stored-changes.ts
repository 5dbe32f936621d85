/** Compares the history and the saved cursors of a fixture with the lines that its release printed. */
import assert from 'node:assert/strict'
import { digestOf, literalLengthMax } from './fixture-session.ts'
import { type Fixtures, loginVariables } from './fixtures.ts'
import { set } from './requests.ts'
import type { Servers } from './servers.ts'

/** A line of `quorate watch --json` or `quorate history --json`. */
export interface Line {
  readonly type: string
  readonly path: string
  readonly value?: string
  readonly version?: number
  readonly [field: string]: unknown
}

interface SavedCursor {
  readonly who?: string
  readonly path: string
  readonly from: string
  /** What followed the cursor. */
  readonly lines: readonly Line[]
}

interface ChangesExpectation {
  readonly who: string
  readonly sessions?: object
  /** Default: the keys of `sessions`. */
  readonly roots?: readonly string[]
  readonly histories?: Readonly<Record<string, readonly Line[]>>
  readonly listing: SavedCursor
  readonly streams: Readonly<Record<string, SavedCursor>>
}

/** A later build may issue other cursors. */
const cursorFields = ['cursor', 'beginsAt']

export async function assertChangesKept(
  fixtures: Fixtures,
  name: string,
  servers: Servers,
): Promise<void> {
  const expectation = fixtures.expected(name) as ChangesExpectation
  const {
    who,
    sessions = {},
    roots = Object.keys(sessions),
    histories = {},
    listing,
    streams,
  } = expectation
  const portOf = (index: number): number => servers.ports[index % servers.ports.length]!
  for (const [path, lines] of Object.entries(histories))
    assertLines(await historyOf(fixtures, path, who), lines, cursorFields)

  const listed = await resume(fixtures, portOf(1), listing, (lines) =>
    lines.some(({ type }) => type === 'ready'),
  )
  // The zxid of a listed node is that of the present.
  assertLines(listed, listing.lines, [...cursorFields, 'zxid', 'endsTransaction'])

  const writer = await servers.open({ login: who })
  for (const root of roots) await writer.perform(set(root, 'new'))
  for (const [index, stream] of Object.values(streams).entries()) {
    const changed = roots.filter((root) => root.startsWith(stream.path))
    const found = await resume(fixtures, portOf(index), stream, (lines) =>
      changed.every((root) => lines.some(({ path, value }) => path === root && value === 'new')),
    )
    const added = changed.map((path) => ({ type: 'changed', path, value: 'new' }))
    assertLines(found, [...stream.lines, ...added], cursorFields)
  }
}

export async function historyOf(
  fixtures: Fixtures,
  path: string,
  login?: string,
): Promise<readonly Line[]> {
  return parseLines(await fixtures.client(['history', path, '--json'], login))
}

async function resume(
  fixtures: Fixtures,
  port: number,
  { who, path, from }: SavedCursor,
  isComplete: (lines: readonly Line[]) => boolean,
): Promise<readonly Line[]> {
  const args = [
    'watch',
    path,
    '--recursive',
    '--json',
    '--from',
    from,
    '--server',
    `127.0.0.1:${port}`,
  ]
  const watch = await fixtures.start(args, loginVariables(who))
  await watch.eventually(
    `the last change of ${path}`,
    () => isComplete(parseLines(watch.output)) || undefined,
  )
  await watch.kill()
  await watch.exited
  return parseLines(watch.output)
}

/** The complete lines, without those about the servers' own nodes. */
function parseLines(text: string): readonly Line[] {
  const lines = text.split('\n').slice(0, -1)
  return lines
    .map((line) => JSON.parse(line, shortened) as Line)
    .filter(({ path }) => !path.startsWith('/zookeeper'))
}

function shortened(key: string, value: unknown): unknown {
  const isLong = typeof value === 'string' && value.length > literalLengthMax
  return isLong && key.startsWith('value') ? digestOf(value) : value
}

function unitOf({ path }: Line): string {
  return /^\/tenants\/[^/]+/.exec(path)?.[0] ?? ''
}

/** Changes are ordered only within a unit. */
function sortedByUnit(lines: readonly Line[]): readonly Line[] {
  return lines.toSorted((a, b) => unitOf(a).localeCompare(unitOf(b)))
}

/** A later build may add fields. */
function assertLines(
  found: readonly Line[],
  expected: readonly Line[],
  ignored: readonly string[],
): void {
  const sorted = sortedByUnit(found)
  for (const [index, line] of sortedByUnit(expected).entries()) {
    const fields = Object.entries(line).filter(([field]) => !ignored.includes(field))
    assert.deepEqual({ ...sorted[index] }, { ...sorted[index], ...Object.fromEntries(fields) })
  }
  assert.equal(found.length, expected.length)
}
