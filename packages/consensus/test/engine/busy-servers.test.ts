/** Servers that neither read nor run timers for longer than every limit, but make progress. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { Ensemble } from '../replication/ensemble.ts'
import type { MemoryServer } from '../world/memory-server.ts'

function keepBusy({ world, servers }: Ensemble, busy: readonly MemoryServer[]): void {
  const overdue: (() => void)[] = []
  for (const server of busy) {
    server.overdue = overdue
    for (const { id } of servers) world.hold(id, server.id)
  }
  for (let i = 0; i < 150; i++) {
    world.run(100)
    for (const { member } of busy) member!.keepAlive?.()
  }
  for (const server of busy) {
    server.overdue = undefined
    for (const { id } of servers) world.release(id, server.id)
  }
  for (const run of overdue) run()
}

for (const engine of consensusNames)
  for (const silentLeaderLimit of [-1, 0]) {
    const mode = `${engine} ${silentLeaderLimit < 0 ? 'with' : 'without'} heartbeats`
    const keepsTerms = (title: string, disturb: (ensemble: Ensemble) => void): void =>
      void test(`${mode}: ${title}`, () => {
        const ensemble = new Ensemble(engine, {
          tickTimeMs: 2_000,
          syncLimit: 5,
          leaderDiskLagMs: 2_000,
          observers: [4],
          silentLeaderLimit,
        }).serve()
        const terms = ensemble.servers.map(({ term }) => term)
        ensemble.world.run(300)
        disturb(ensemble)
        ensemble.world.run(3_000)
        assert.ok(ensemble.servers.every(({ term }, i) => term === terms[i]))
        ensemble.write()
      })

    keepsTerms('busy learners keep their leader', (ensemble) => {
      if (silentLeaderLimit < 0) ensemble.leader.submit('unacknowledged')
      keepBusy(ensemble, ensemble.followers)
    })

    keepsTerms(
      'a busy leader keeps its learners, whose acknowledgements it has not read',
      (ensemble) => {
        ensemble.leader.submit('in flight')
        keepBusy(ensemble, [ensemble.leader])
      },
    )

    keepsTerms('a busy leader does not blame its disk', (ensemble) => {
      ensemble.leader.slowDiskMs = 1_200
      ensemble.write()
      ensemble.leader.slowDiskMs = 0
      keepBusy(ensemble, [ensemble.leader])
    })
  }
