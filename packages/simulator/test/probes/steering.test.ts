import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Steering, steeringFaults } from '../../src/probes/steering.ts'
import { Runner } from '../../src/runner.ts'
import { Machine } from '../../src/server/machine.ts'

class IdleMachine extends Machine {
  protected override boot(): void {}
}

/** Reaches 100 probes, a minute apart. Returns the share at which a fault started. */
function steeredShare(suffix: string, reached: (steering: Steering) => void = () => {}): number {
  const lines: string[] = []
  const { world, network, scheduler } = new Runner({ seed: 1, trace: (line) => lines.push(line) })
  const servers = ['server1', 'server2'].map((name) => new IdleMachine(name, { world, network }))
  const targets = { world, network, servers, ensemble: undefined, clients: [] }
  const steering = new Steering(targets, steeringFaults, () => true)
  const probes = Array.from({ length: 100 }, (_, at) => `area.${at}-${suffix}`)
  for (const probe of probes) {
    scheduler.after(60_000_000, 'server1', 'decides', () => {
      steering.start()
      steering.reached(probe, 'server1')
      reached(steering)
      for (let count = 0; count < 10; count++) servers[0].disk.completeAfter(1, 'writes', () => {})
    })
    while (scheduler.runNext());
  }
  return probes.filter((probe) => lines.some((line) => line.endsWith(` for ${probe}`))).length / 100
}

test('a fault follows every rare beginning, and some of the other probes', () => {
  assert.equal(steeredShare('begins'), 1)
  const share = steeredShare('waits')
  assert.ok(share > 0 && share < 0.5, String(share))
})

test('a fault that is due does not start after the fault phase', () => {
  assert.equal(
    steeredShare('begins', (steering) => steering.stop()),
    0,
  )
})
