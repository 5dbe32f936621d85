import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type LoadReport, ReportFilter } from '../../src/load/load-report.ts'
import { Rebalancer } from '../../src/load/rebalancer.ts'
import { report, seeded } from './load-fixture.ts'

function newServer(id: number, connections: number) {
  return { id, connections, filter: new ReportFilter(0.6), rebalancer: new Rebalancer(id) }
}

/**
 * Three servers with `perServer` clients each get `addedCount` empty ones. A closed client reconnects to another server at random.
 * @param knownCount how many of the servers the clients know
 */
function rebalance(seed: number, perServer: number, addedCount: number, knownCount: number) {
  const random = seeded(seed)
  const table = new Map<number, LoadReport>()
  const servers = [0, 1, 2].map((id) => newServer(id, perServer))
  for (const { id } of servers) table.set(id, report(perServer))
  let closedCount = 0
  let lastRound = 0
  for (let round = 0; round < 300; round++) {
    if (round === 5) for (let i = 0; i < addedCount; i++) servers.push(newServer(3 + i, 0))
    for (const server of servers) {
      const count = server.rebalancer.round(table, server.connections)
      assert.ok(count <= Math.ceil(server.connections * 0.05))
      for (let i = 0; i < count; i++) {
        server.connections--
        const offset = 1 + Math.floor(random() * (knownCount - 1))
        servers[(server.id + offset) % knownCount].connections++
      }
      closedCount += count
      if (count > 0) lastRound = round
      const own = report(server.connections)
      if (server.filter.shouldReport(own, table.get(server.id))) table.set(server.id, own)
    }
  }
  return { counts: servers.map(({ connections }) => connections), closedCount, lastRound }
}

describe('rebalancing', () => {
  it('gives new servers their share gradually, and then stops', () => {
    for (let seed = 0; seed < 60; seed++) {
      const perServer = [50, 400, 3_000][seed % 3]
      const addedCount = 1 + (seed % 4)
      const { counts, closedCount, lastRound } = rebalance(
        seed,
        perServer,
        addedCount,
        3 + addedCount,
      )
      const mean = (3 * perServer) / counts.length
      assert.ok(Math.min(...counts) >= 0.6 * mean, `seed ${seed}: ${counts.join(' ')}`)
      assert.ok(closedCount <= 3 * perServer && lastRound < 100, `seed ${seed}`)
    }
  })

  it('gives up early if the clients do not know the new server', () => {
    const { closedCount, lastRound } = rebalance(1, 1_000, 1, 3)
    assert.ok(closedCount > 0 && closedCount <= 0.14 * 3_000, `${closedCount} closed`)
    assert.ok(lastRound < 20)
  })

  it('closes nothing unless a server is added, however uneven the load', () => {
    const rebalancer = new Rebalancer(1)
    const table = new Map([1_000, 0, 0].map((count, i) => [i + 1, report(count)]))
    for (let i = 0; i < 20; i++) assert.equal(rebalancer.round(table, 1_000), 0)
    table.set(4, { ...report(0), acceptsClients: false })
    assert.equal(rebalancer.round(table, 1_000), 0)
  })
})
