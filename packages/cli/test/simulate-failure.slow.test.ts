/** The report of `quorate simulate` for a seed that fails. A mutant causes the failure. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { argumentsOf, type RunRequest } from '@quorate/simulator/run-request'
import { mutantVariable } from '../../simulator/test/mutants/mutant-variable.ts'
import { simulateSyntax } from '../src/simulate/simulate-command.ts'
import { parse } from './tool-run.ts'

const hook = new URL('../../simulator/test/mutants/loader-hook.ts', import.meta.url)
const main = fileURLToPath(new URL('../src/main.ts', import.meta.url))

function simulate(
  args: readonly string[],
): Promise<{ readonly code: unknown; readonly lines: readonly string[] }> {
  const words = ['--conditions=source', '--no-warnings', '--import', hook.href, main, 'simulate']
  const env = { ...process.env, [mutantVariable]: 'minority-commits' }
  const options = { env, maxBuffer: 2 ** 26, timeout: 300_000 }
  return new Promise((resolve) => {
    execFile(process.execPath, [...words, ...args], options, (error, stdout) => {
      resolve({ code: error === null ? 0 : error.code, lines: stdout.split('\n') })
    })
  })
}

const startingWith = (lines: readonly string[], start: string): readonly string[] =>
  lines.filter((line) => line.startsWith(start))

test('a failure is shown with its trace, made smaller, and shown again by the command that is printed', async () => {
  const { code, lines } = await simulate(['--seed', '1', '--shrink', '12'])
  assert.equal(code, 1)
  const [failure, smaller] = startingWith(lines, 'FAILED: commit-quorum at step ')
  assert.ok(failure !== undefined && smaller !== undefined, lines.join('\n'))
  assert.match(lines[lines.indexOf(failure) - 1], /^ +\d+\.\d{3} #\d+ server\d+ /)
  const summary = [
    'simulated: ',
    'elections won: 1; synchronisations: ',
    'faults: ',
    '1 seeds, 1 failed 1',
  ]
  for (const start of summary) assert.equal(startingWith(lines, start).length, 1, start)
  const commands = startingWith(lines, 'replay: ')
  assert.equal(commands[0], 'replay: quorate simulate --seed 1 --trace')
  assert.match(commands[1], / --clients 1 .*--faults none --trace$/)

  const again = await simulate(commands[1].split(' ').slice(3))
  assert.equal(again.code, 1)
  assert.deepEqual(startingWith(again.lines, 'FAILED: '), [smaller])
  const summaries = [lines, again.lines].map((all) => startingWith(all, 'seed 1: ').at(-1))
  assert.equal(summaries[0], summaries[1])
})

test('the arguments that are printed for a run ask for that run', () => {
  const requests: readonly RunRequest[] = [
    { seed: 7, topology: {} },
    { seed: 7, topology: { isStandalone: true }, faultNames: [], workload: 'queue' },
    {
      seed: 7,
      topology: { voterCount: 5, observerCount: 0 },
      durationMs: 1_000,
      stepsMax: 28,
      clientCount: 3,
      realClientCount: 0,
      recipeClientCount: 1,
      dataClientCount: 2,
      memberClientCount: 4,
      streamClientCount: 2,
      loadPerSecond: 9,
      faultNames: ['disk.full', 'process.kill'],
      workload: 'queue',
    },
  ]
  for (const request of requests) {
    const args = argumentsOf(request).flatMap((option) => option.split(' '))
    const { firstSeed, lastSeed, request: parsed } = parse(simulateSyntax, args)
    const asked = { ...parsed, seed: firstSeed }
    assert.equal(lastSeed, firstSeed)
    assert.deepEqual(argumentsOf(asked), argumentsOf(request))
    assert.deepEqual(withoutUndefined(asked), withoutUndefined(request))
  }
})

function withoutUndefined(request: RunRequest): unknown {
  const { faultNames, ...rest } = request
  return JSON.parse(JSON.stringify({ ...rest, faultNames: faultNames?.toSorted() }))
}
