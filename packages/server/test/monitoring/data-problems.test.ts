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

it('carries both histories of a diverged replica, whichever of their values are known', () => {
  const known = fc.option(fc.integer({ min: 1, max: 2 ** 47 }), { nil: undefined })
  const values = { lastZxid: known, sinceMs: known }
  const own = fc.record({ serverIds: fc.constant([3]), ...values, nodeCount: known })
  const other = fc.record({ serverIds: fc.array(fc.maxSafeNat(), { minLength: 1 }), ...values })
  fc.assert(
    fc.property(own, other, fc.nat(9), (one, two, group) => {
      const ledgers = { own: { ...one }, other: { ...two } }
      const problems = [{ state: 'diverged', serverId: 3, group, ledgers }] as const
      assert.deepEqual(parseDataLines(dataLines(problems)), problems)
    }),
  )
})
