import { test } from 'node:test'
import { passes } from './passes.ts'
import { type Race, races } from './races.ts'

for (const race of Object.keys(races) as Race[])
  test(`no guarantee is broken by the race "${race}"`, async () => {
    await passes({ seed: 1, race })
  })
