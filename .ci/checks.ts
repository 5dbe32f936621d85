/** Builds the commands in the table of suites. */
import { findTests, lowCpuFlags } from '../scripts/test-runner.ts'
import type { Check, Need } from './suite.ts'

const runTests = 'node scripts/run-tests.ts --jobs 1'

/** Each pattern is relative to `interop/`, and has no suffix. */
export function interop(pattern: string, ...needs: readonly Need[]): Check {
  return testFiles(`interop/${pattern}.test.ts`, needs)
}

/** The tests of one file whose names match a regular expression. */
export function interopPart(file: string, name: string): Check {
  const path = `interop/${file}.test.ts`
  return { command: `${runTests} --name '${name}' ${path}`, entries: [path], needs: ['debian'] }
}

/** One of the long runs of `npm run interop`, whose program is in the folder of that name. */
export function longRun(name: string): Check {
  const command = `node interop/main.ts ${name}`
  return { command, entries: [`interop/${name}/main.ts`], needs: ['debian'] }
}

export function slow(pattern: string): Check {
  return testFiles(`${pattern}.slow.test.ts`, [])
}

function testFiles(pattern: string, needs: readonly Need[]): Check {
  const files = findTests([pattern])
  return { command: `${runTests} '${pattern}'`, files, needs: ['debian', ...needs] }
}

/** One `quorate simulate` for each set of options. A seed that fails is printed with the command that repeats it. */
export function simulate(...runs: readonly string[]): Check {
  const quorate = `node ${lowCpuFlags.join(' ')} packages/cli/bin/quorate`
  const list = runs.map((options) => `'${options}'`).join(' ')
  return {
    command: `for run in ${list}; do ${quorate} simulate --shrink 0 $run || status=1; done; exit \${status:-0}`,
  }
}
