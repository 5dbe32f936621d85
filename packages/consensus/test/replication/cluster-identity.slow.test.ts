import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isClusterId } from '../../src/engine/hard-state.ts'
import { engines, Ensemble } from './ensemble.ts'

for (const engine of engines) {
  test(`${engine}: all servers agree on one cluster ID, wherever the first start is interrupted`, () => {
    for (let steps = 0; steps < 200; steps += 2) {
      const ensemble = new Ensemble(engine, { seed: steps })
      for (const server of ensemble.servers) server.start()
      for (let step = 0; step < steps; step++) ensemble.world.step()
      for (const server of ensemble.servers) server.crash()
      ensemble.serve().write()
      const ids = new Set(ensemble.servers.map(({ member }) => member?.status().clusterId))
      assert.ok(ids.size === 1 && isClusterId([...ids][0]!), `after ${steps} steps`)
    }
  })
}
