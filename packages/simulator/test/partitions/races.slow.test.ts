import { test } from 'node:test'
import { useSeedProcess } from './passes.ts'
import { type Race, races } from './races.ts'

const passes = useSeedProcess()

for (const race of Object.keys(races) as Race[])
  test(`no guarantee is broken by the race "${race}"`, async () => {
    await passes({ seed: 1, race })
  })
