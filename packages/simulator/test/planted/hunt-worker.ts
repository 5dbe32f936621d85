/** A child process that plays the runs of a hunt, one after another. */
import { runRequest } from '@quorate/simulator'
import { playLogScenario } from '../scenarios/log-scenarios.ts'
import type { HuntRequest } from './fault-hunt.ts'

process.on('message', async ({ scenario, ...request }: HuntRequest) => {
  const { seed, consensus = 'zab' } = request
  process.send?.(
    scenario === undefined
      ? await runRequest(request)
      : playLogScenario(scenario, { seed, consensus }),
  )
})
