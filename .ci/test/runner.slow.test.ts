import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { scratchDirectory } from '../../harness/scratch.ts'
import { Draw } from '../draw.ts'
import { runPhase } from '../runner.ts'
import type { Check, Stage } from '../suite.ts'

async function failuresOf(stage: Stage, ...checks: Check[]) {
  const scratch = scratchDirectory('runner')
  const failures: Record<string, string | undefined> = {}
  await runPhase(
    checks.map((check, at) => ({ name: `s${at}`, stage, load: 'heavy', seconds: 1, ...check })),
    {
      logDirectory: scratch,
      stop: new AbortController(),
      ended: ({ suite, failure }) => void (failures[suite.name] = failure),
    },
  )
  return failures
}

test('a failure in an early stage ends the running suites and starts no other', async () => {
  const checks = [{ command: 'sleep 1000' }, { command: 'exit 3' }, { command: 'true' }]
  assert.deepEqual(await failuresOf('static', ...checks), { s1: 'exit 3' })
})

test('a later stage reports every exit code and process left running', async () => {
  const failures = await failuresOf(
    'always',
    { command: 'exit 3' },
    { command: 'true' },
    { command: 'setsid sleep 60 &' },
  )
  assert.deepEqual(failures, {
    s0: 'exit 3',
    s1: undefined,
    s2: 'left running: sleep 60 ',
  })
})

test('the draw depends only on the contents of packages/ that git does not ignore', () => {
  const root = scratchDirectory('draw')
  execFileSync('git', ['init', '-q', root])
  mkdirSync(join(root, 'packages'))
  const keyAfter = (file: string, text: string) => {
    writeFileSync(join(root, file), text)
    return Draw.ofCheckout(root).key
  }
  const key = keyAfter('packages/a.ts', 'a')
  execFileSync('git', ['-C', root, 'add', '.'])
  assert.equal(keyAfter('.gitignore', 'dist'), key)
  assert.equal(keyAfter('packages/dist', 'built'), key)
  assert.notEqual(keyAfter('packages/a.ts', 'b'), key)
})
