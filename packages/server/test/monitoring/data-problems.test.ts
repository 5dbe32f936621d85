import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { dataLines, dataStates, parseDataLines } from '../../src/monitoring/data-problems.ts'

it('finds the data problems among the other lines of srvr', () => {
  const problem = fc
    .tuple(fc.constantFrom(...dataStates), fc.maxSafeNat(), fc.nat(1_000))
    .map(([state, serverId, group]) => ({ state, serverId, group }))
  fc.assert(
    fc.property(fc.array(problem), fc.string(), (problems, other) => {
      assert.deepEqual(parseDataLines(`Data: ${other}\n${dataLines(problems)}${other}`), problems)
    }),
  )
})
