/** Scripts in which a server loses its replica or its network, and gets it back. */
import assert from 'node:assert/strict'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Operation } from '../../src/client/operation.ts'
import type { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import type { PartitionServer } from '../../src/partitions/servers/partition-server.ts'

const unit = '/units/a'
const nodes = Array.from({ length: 5 }, (_, at) => `${unit}/n${at}`)

function set(path: string, data: string): Operation {
  return { type: 'setData', path, data, version: -1 }
}

function laneCountAt({ replicas }: PartitionServer): number {
  return [...(replicas.get(1)?.replica?.inspection.connections() ?? [])].length
}

function connectTo(bed: PartitionBed, { host }: PartitionServer) {
  return bed.connect({ servers: [host.name], sessionTimeoutMs: 4_000 })
}

async function placeUnit(bed: PartitionBed): Promise<void> {
  const client = bed.connect()
  await client.ensure(['/units', unit, ...nodes])
  await bed.move(unit, 1)
  await client.ask({ type: 'closeSession' })
  await bed.settle()
}

/** Clients begin to use group 1 while their server's replica is cut off, and keep writing and watching while it returns. */
export async function returnUnderLoad(bed: PartitionBed): Promise<void> {
  await placeUnit(bed)
  const home = bed.servers.find((it) => it !== bed.leaderOf(0) && it !== bed.leaderOf(1))!
  const others = bed.servers.filter((it) => it !== home)
  const state = { isCut: true, isBusy: true, writeCount: 0 }
  const lag = async (): Promise<void> => {
    for (; state.isCut; await bed.sleep(1)) bed.lag(home, 1, 50)
    // Each replica is ahead of the other at times.
    for (let at = 0; state.isBusy; await bed.sleep(23)) bed.lag(bed.servers[at++ % 3], 1, 20)
  }
  void lag()
  const replica = () => home.replicas.get(1)!.replica!
  await bed.until(() => (replica().isServing ? 'the replica serves' : undefined))
  const [writer, watcher, reader] = [0, 1, 2].map(() => connectTo(bed, home))
  await watcher.insist({ type: 'addWatch', path: '/units', isRecursive: true })
  for (const client of [writer, reader])
    await client.insist({ type: 'getData', path: unit, watch: false })
  assert.equal(laneCountAt(home), 0)
  const remote = others.find((it) => laneCountAt(it) === 3)!
  const lostCounts = () => [writer, watcher, reader].map((it) => it.lostConnectionCount)
  const lostBefore = lostCounts()
  const write = async (): Promise<void> => {
    for (; state.isBusy; await bed.sleep(4)) {
      const count = state.writeCount++
      const { err } = await writer.ask(set(nodes[count % nodes.length], String(count)))
      assert.equal(err, ErrorCode.Ok)
    }
  }
  const read = async (): Promise<void> => {
    for (; state.isBusy; await bed.sleep(15))
      await Promise.all(nodes.map((path) => reader.ask({ type: 'getData', path, watch: true })))
  }
  const work = Promise.all([write(), write(), read()])
  state.isCut = false
  await bed.until(() => (replica().isServing ? undefined : 'the replica does not serve'))
  await bed.until(() => (laneCountAt(remote) > 0 ? 'lanes are still remote' : undefined), 3_000)
  await bed.sleep(100)
  state.isBusy = false
  await work
  remote.end(false)
  await watcher.ask(set(unit, 'last'))
  const written = Array.from({ length: state.writeCount }, (_, at) => nodes[at % nodes.length])
  assert.deepEqual(
    watcher.events.map(({ path }) => path),
    [...written, unit],
  )
  assert.deepEqual(lostCounts(), lostBefore)
}

/** The last server, an observer, has no replica of group 1. All its packets are dropped for a while. */
export async function channelAfterOutage(bed: PartitionBed, outageMs: number): Promise<void> {
  await placeUnit(bed)
  const observer = bed.servers.at(-1)!
  const client = connectTo(bed, observer)
  await client.insist(set(unit, 'before'))
  const change = (how: 'block' | 'unblock'): void => {
    for (const { host } of bed.servers.slice(0, -1)) {
      bed.network[how](host.name, observer.host.name, 'network.isolate')
      bed.network[how](observer.host.name, host.name, 'network.isolate')
    }
  }
  change('block')
  await bed.sleep(outageMs)
  change('unblock')
  let isServed = false
  void connectTo(bed, observer)
    .insist(set(unit, 'after'))
    .then(() => (isServed = true))
  await bed.until(() => (isServed ? undefined : 'the write has no reply'), 3_000)
}
