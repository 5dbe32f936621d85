/** A sample of each layout's placements. `PLACEMENTS=Infinity` runs all 61,000, which takes ten minutes per engine. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { layouts, outageMsOf, placementsOf } from './cut-links.ts'

const countMax = Number(process.env['PLACEMENTS'] ?? 50)
/** A prime, so that the steps visit every placement once. */
const stride = 7_919

for (const engine of consensusNames)
  for (const layout of layouts)
    test(`${engine}: writes resume within 4 s of the leader's failure in the layout ${layout}`, () => {
      const placements = placementsOf(layout)
      for (let step = 0; step < Math.min(countMax, placements.length); step++) {
        const at = (step * stride) % placements.length
        const check = () => assert.ok(outageMsOf(engine, placements[at], at) < 4_000)
        assert.doesNotThrow(check, `seed ${at}, ${JSON.stringify(placements[at])}`)
      }
    })
