/** Every model satisfies its assertions, and violates one as soon as any of its rules is removed. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { verify } from './spin.ts'

const names = globSync('*.pml', { cwd: import.meta.dirname }).toSorted()
assert.notEqual(names.length, 0, 'Found no model.')

describe('the model', { concurrency: Math.min(availableParallelism(), 4) }, () => {
  for (const name of names) {
    const path = join(import.meta.dirname, name)
    const symbols = new Set(readFileSync(path, 'utf8').match(/\bWITHOUT_[A-Z\d_]+/g))

    test(`${name} satisfies its assertions in every state`, async (context) => {
      assert.notEqual(symbols.size, 0, 'The model has no rule to remove.')
      const report = await verify(path)
      assert.match(report, /errors: 0$/m, report)
      assert.doesNotMatch(report, /not completed|depth too small|MEMLIM|out of memory/, report)
      // The verifier lists unreached statements. A model that never takes a step proves nothing about it.
      assert.doesNotMatch(report, /, state \d+, "(?!-end-)/, report)
      context.diagnostic(/\S+ states, stored/.exec(report)![0])
    })

    for (const symbol of symbols)
      test(`${name} violates an assertion ${symbol}`, async () => {
        const report = await verify(path, symbol)
        // The verifier reports an array overflow as an assertion too.
        assert.match(report, /assertion violated (?!.*invalid array index)/, report)
      })
  }
})
