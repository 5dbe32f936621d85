/** A child process that runs the simulations of a seed search, one after another. */
import { flushCompileCache } from 'node:module'
import { runRequest } from '../../src/run-request.ts'
import { isHoldScenario, playHoldScenario } from '../scenarios/hold-scenarios.ts'
import { isLeaseScenario, playLeaseScenario } from '../scenarios/lease-scenarios.ts'
import { playLogScenario } from '../scenarios/log-scenarios.ts'
import { isRequestScenario, playRequestScenario } from '../scenarios/request-scenarios.ts'
import type { SearchRequest } from './seed-search.ts'

// Node would write the cache at exit, but this process is killed.
flushCompileCache()

process.on('message', async ({ scenario, race, ...request }: SearchRequest) => {
  const { seed, consensus = 'zab' } = request
  if (race !== undefined) {
    const { playRace } = await import('../partitions/races.ts')
    process.send?.(await playRace(race, seed))
    return
  }
  if (scenario === undefined) process.send?.(await runRequest(request))
  else if (isHoldScenario(scenario)) process.send?.(playHoldScenario(scenario, { seed, consensus }))
  else if (isLeaseScenario(scenario))
    process.send?.(await playLeaseScenario(scenario, { seed, consensus }))
  else if (isRequestScenario(scenario))
    process.send?.(playRequestScenario(scenario, { seed, consensus }))
  else process.send?.(playLogScenario(scenario, { seed, consensus }))
})
