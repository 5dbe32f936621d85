/**
 * Runs a reader with each of three publishers: one that uses the recipe, one that writes an ephemeral node, and one that uses
 * kazoo, if it is installed. Each publisher is also given invalid values, which the reader must never print.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { configPath, defaults, type Settings } from './settings.ts'

/** Debian installs python3-kazoo for this interpreter. */
const python = '/usr/bin/python3'
const timeoutMs = 30_000
const values: readonly Settings[] = [
  { color: 'blue', size: 1 },
  { color: 'grün', size: 2 },
]
const wrong = '{"color":"red","size":"huge"}'

await follow('a configuration that is deleted', node('publish.ts'))
await follow('a configuration that ends with its session', node('publish-ephemeral.ts'))
if (spawnSync(python, ['-c', 'import kazoo']).status === 0)
  await follow('a configuration from Python', [python, '-u', file('publish.py')])
else console.log('\nkazoo is not installed, so its publisher is skipped')

/** Gives the publisher the next value after the reader has printed the previous one. */
async function follow(title: string, publisherCommand: readonly string[]): Promise<void> {
  console.log(`\n${title}`)
  const round = new AbortController()
  const late = setTimeout(() => round.abort(new Error('The round timed out.')), timeoutMs)
  const reader = start(node('watch.ts'), round)
  const shown = createInterface({ input: reader.stdout! })[Symbol.asyncIterator]()
  await expectShown(shown, defaults)
  const publisher = start(publisherCommand, round)
  createInterface({ input: publisher.stdout! }).on('line', (line) =>
    console.log(`  publisher: ${line}`),
  )
  for (const value of values) {
    publisher.stdin!.write(`${JSON.stringify(value)}\n`)
    await expectShown(shown, value)
    publisher.stdin!.write(`${wrong}\n`)
  }
  publisher.stdin!.end()
  await expectShown(shown, defaults)
  await Promise.all([ended(reader), ended(publisher)])
  clearTimeout(late)
}

async function expectShown(
  shown: AsyncIterator<string, unknown>,
  expected: Settings,
): Promise<void> {
  const line = await shown.next()
  assert.equal(line.value, `${configPath} = ${JSON.stringify(expected)}`)
  console.log(`  reader: ${line.value}`)
}

/** If one program fails, the round is aborted, which stops the other program. */
function start([command, ...words]: readonly string[], round: AbortController): ChildProcess {
  const child = spawn(command!, words, {
    stdio: ['pipe', 'pipe', 'inherit'],
    signal: round.signal,
  })
  child.once('error', (error) => console.error(error.cause ?? error))
  child.once('exit', (code) => {
    if (code !== 0) round.abort(new Error(`${words.at(-1)} exited with code ${code}`))
  })
  return child
}

async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode === null) await once(child, 'exit')
  assert.equal(child.exitCode, 0)
}

function node(name: string, ...words: readonly string[]): readonly string[] {
  return [process.execPath, ...process.execArgv, file(name), ...words]
}

function file(name: string): string {
  return join(import.meta.dirname, name)
}
