import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { chooseHosts } from '../../../src/balancer/choose-hosts.ts'
import { HostingModel } from './hosting-model.ts'

const three = [1, 2, 3]

function hostedCounts(model: HostingModel, servers: readonly number[]): number[] {
  return servers.map((id) => model.hosts.filter((hosts) => hosts.includes(id)).length)
}

test('a new group gets the least used servers', () => {
  assert.deepEqual(chooseHosts([1, 2, 3, 4, 5], [{ hosts: three }], 3), [1, 4, 5])
  assert.deepEqual(chooseHosts([2, 1], [], 3), [1, 2])
})

test('a leaving leader is replaced one step at a time', () => {
  const model = new HostingModel(4, [three])
  model.set(3, { isExcluded: true })
  model.settle()
  const texts = model.steps.map((step) => {
    if (step.action === 'update-group') return `hosts ${step.record.hosts.join()}`
    return step.action === 'move-leader' ? `leader ${step.to}` : `${step.role} ${step.serverId}`
  })
  assert.deepEqual(texts, [
    'hosts 1,2,3,4',
    'observer 4',
    'voter 4',
    'leader 4',
    'none 3',
    'hosts 1,2,4',
  ])
})

test('a server that joins takes over a share', () => {
  const model = new HostingModel(4, [three, three, three, three])
  model.settle()
  assert.deepEqual(hostedCounts(model, [1, 2, 3, 4]), [3, 3, 3, 3])
})

test('a server that is down keeps its replicas until it counts as failed', () => {
  const model = new HostingModel(4, [three])
  model.set(2, { health: 'unsettled' })
  model.settle()
  assert.deepEqual(model.steps, [])
  model.set(2, { health: 'failed' })
  model.settle()
  assert.deepEqual(model.hosts, [[1, 3, 4]])
})

test('without a spare, a group shrinks for a server that left but not for one that failed', () => {
  const model = new HostingModel(3, [three])
  model.set(2, { health: 'failed' })
  assert.match(model.settle()[0].reason, /Server 2 has failed. No other server can take/)
  model.set(2, 'removed')
  model.settle()
  assert.deepEqual(model.hosts, [[1, 3]])
})

test('a leaving server keeps a replica that the majority needs', () => {
  const model = new HostingModel(3, [three])
  model.set(2, { health: 'unsettled' })
  model.set(3, { isExcluded: true })
  assert.match(model.settle()[0].reason, /Group 1 would lose its majority/)
  assert.deepEqual(model.steps, [])
})

test('a single replica grows only by two', () => {
  const two = new HostingModel(2, [[1], [1]])
  const all = new HostingModel(3, [[1]])
  for (const model of [two, all]) model.settle()
  assert.deepEqual([two.hosts, all.hosts], [[[1], [1]], [three]])
})

test('the leader of two voters hands over by its removal', () => {
  const model = new HostingModel(2, [[1]], 1)
  model.set(1, { isExcluded: true })
  model.settle()
  assert.deepEqual(model.hosts, [[2]])
  assert.ok(model.steps.every(({ action }) => action !== 'move-leader'))
})

test('a new replica whose server fails is abandoned for another', () => {
  const model = new HostingModel(5, [three])
  model.set(1, 'removed')
  for (let step = 0; step < 2; step++) model.round()
  model.set(4, { health: 'failed' })
  model.settle()
  assert.deepEqual(model.hosts, [[2, 3, 5]])
})

test('a host that is not a voter becomes one', () => {
  const model = new HostingModel(3, [three])
  Object.assign(model.groups[0], { voters: [2, 3], observers: [1] })
  model.settle()
  assert.deepEqual(model.groups[0].voters, [2, 3, 1])
})

test('a group that has never had a leader is left alone', () => {
  const model = new HostingModel(4, [three])
  model.groups[0].record = { id: 1, founders: three, hosts: three }
  model.set(1, { isExcluded: true })
  model.settle()
  assert.deepEqual(model.hosts, [three])
})

test('failures at any step keep the majorities, and the replicas end evenly spread', () => {
  const event = fc.record({
    serverId: fc.integer({ min: 1, max: 6 }),
    state: fc.constantFrom(
      { health: 'ready' } as const,
      { health: 'unsettled' } as const,
      { health: 'failed' } as const,
      { isExcluded: true },
      { isExcluded: false },
    ),
    rounds: fc.oneof(fc.nat(6), fc.constant(Infinity)),
  })
  const scenario = fc.record({
    groupCount: fc.integer({ min: 1, max: 6 }),
    replicas: fc.constantFrom(1, 2, 3, 5),
    events: fc.array(event, { maxLength: 12 }),
  })
  fc.assert(
    fc.property(scenario, ({ groupCount, replicas, events }) => {
      const servers = [1, 2, 3, 4, 5, 6]
      const model = new HostingModel(
        6,
        Array.from({ length: groupCount }, () => three),
        replicas,
      )
      for (const { serverId, state, rounds } of events) {
        model.set(serverId, state)
        if (rounds === Infinity) model.settle()
        else for (let round = 0; round < rounds; round++) model.round()
      }
      for (const id of servers) model.set(id, { health: 'ready', isExcluded: false })
      assert.deepEqual(model.settle(), [])
      for (const { record, voters, observers } of model.groups) {
        assert.deepEqual([voters.toSorted((a, b) => a - b), observers], [record.hosts, []])
        assert.equal(voters.length, replicas)
      }
      const counts = hostedCounts(model, servers)
      assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `hosted: ${counts.join()}`)
    }),
    { seed: 26, numRuns: 300 },
  )
})
