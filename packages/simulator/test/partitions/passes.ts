/** Runs simulations in a child process. The test runner's async hooks would make each of their many promises several times slower. */
import assert from 'node:assert/strict'
import { after } from 'node:test'
import { reportRun } from '../../src/report.ts'
import type { SimulationResult } from '../../src/simulation.ts'
import { type SearchRequest, SeedProcess } from '../mutants/seed-search.ts'

/** Starts a child process for the calling test file. @returns a function that fails unless a run passes */
export function useSeedProcess(): (
  asked: Omit<SearchRequest, 'topology'>,
) => Promise<SimulationResult> {
  const child = new SeedProcess(undefined)
  after(() => child.end())
  return async (asked) => {
    const request = { topology: {}, partitions: true, ...asked }
    const result = await child.run(request)
    assert.ok(result !== undefined, 'the run hangs')
    assert.equal(result.violation, undefined, reportRun(result, request))
    return result
  }
}
