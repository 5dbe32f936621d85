/** Races that random runs reach only rarely. They assert nothing themselves: the checkers judge them. */
import type { MoveStep } from '@quorate/partition/control/steps'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { SimulationResult } from '../../src/simulation.ts'
import type { Operation } from '../../src/client/operation.ts'
import { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import { create } from '../../src/partitions/workload/areas.ts'
import { trace } from './play.ts'
import { a, b, get, RaceStage, set } from './race-stage.ts'

const closingSteps: readonly MoveStep[] = ['renew', 'stage', 'import', 'drain', 'activate']

export const races = {
  async 'read after a switch'(stage) {
    await stage.ask(get(b), get(a))
    stage.lag(2)
    await stage.write(b, a)
    await stage.ask(get(a), get(b))
  },

  async 'read after an event'(stage) {
    await stage.ask(get(a, true), get(b))
    stage.lag(2)
    await stage.write(b, a)
    await stage.ask(get(b))
  },

  async 'read after a reconnect'(stage) {
    await stage.ask(get(b))
    stage.lag(2, 700)
    await stage.write(b, '/shared')
    await stage.ask(get('/shared'))
    await stage.reconnect()
    await stage.ask(get(b))
  },

  async 'requests by an old map'(stage) {
    await stage.bed.move(a, 2)
    await stage.ask(set(a), set(b))
    stage.lag(0)
    await stage.bed.move(a, 1)
    await stage.pipeline(set(b), get(a), set(b))
  },

  async 'writes by an old map'(stage) {
    await stage.bed.move(a, 2)
    await stage.ask(set(a), set(b))
    stage.lag(0)
    await stage.bed.move(a, 1)
    await stage.pipeline(set(`${a}/x`), set(b))
  },

  async 'ready node in a lagging group'(stage) {
    await stage.ask(get(a, true), get(b))
    stage.lag(1)
    await stage.write(a, b)
    await stage.ask(get(b))
  },

  async 'watch on its way to a lagging group'(stage) {
    await stage.ask(get(a, true), get(b))
    stage.lag(3)
    await stage.bed.move(a, 3)
    await stage.write(a, b)
    await stage.ask(get(b))
  },

  async 'watch left in a lagging group'(stage) {
    await stage.ask(get(a, true))
    stage.lag(1)
    await stage.bed.move(a, 2)
    await stage.write(a)
    await stage.ask(get(a))
  },

  async 'events from two groups'(stage) {
    await stage.ask({ type: 'addWatch', path: '/units', isRecursive: true })
    stage.lag(1)
    await stage.write(a)
    await stage.bed.move(a, 2)
    await stage.write(`${a}/x`)
  },

  async 'adopted watch beside a recursive one'(stage) {
    const children: Operation = { type: 'getChildren', path: a, watch: true }
    await stage.ask({ type: 'addWatch', path: '/units', isRecursive: true }, children)
    const creator = stage.connect(stage.bed.leaderOf(0))
    stage.lag(1)
    await stage.bed.move(a, 2)
    await creator.ask(create(`${a}/child`))
    await stage.write(`${a}/x`)
  },

  async 'reconnect before an event'(stage) {
    await watchWhileGroup2Leads(stage)
    await stage.bed.sleep(250)
    await stage.ask(get(`${a}/x`))
    await stage.reconnect()
  },

  async 'reconnect after a move'(stage) {
    await watchWhileGroup2Leads(stage)
    await stage.bed.move(a, 2)
    await stage.reconnect()
  },

  async 'reconnect during a restoration'(stage) {
    await stage.ask({ type: 'getChildren', path: b, watch: true })
    await watchWhileGroup2Leads(stage)
    await stage.bed.sleep(120)
    await stage.reconnect()
    await stage.bed.sleep(30)
    await stage.reconnect()
  },

  async 'write of an old connection'(stage) {
    await stage.ask(set(b))
    stage.holdUpstream(2)
    void stage.ask(set(b))
    await stage.bed.sleep(10)
    await stage.reconnect()
  },

  async 'lost reply to a retried write'(stage) {
    await stage.ask(set(a), set(b))
    stage.lag(0)
    await stage.bed.move(a, 2)
    await stage.loseReplies(set(a), set(b))
  },

  async 'lost refusal of a write'(stage) {
    await stage.ask(set(a))
    stage.lag(0)
    await stage.bed.move(a, 2)
    void stage.ask(set(a))
    await stage.bed.sleep(10)
    await stage.reconnect()
  },

  async 'recursive delete by an old map'(stage) {
    await stage.ask(set(a))
    stage.lag(0)
    await stage.bed.move(a, 2)
    await stage.ask({ type: 'deleteSubtree', path: `${a}/x`, version: -1, limit: 10 })
  },

  async 'attachment after the close'(stage) {
    // By then the controller has replaced any channel to the server that is about to lag by a local one.
    await stage.bed.sleep(2_500)
    await stage.ask(get(b))
    stage.holdUpstream(2)
    void stage.ask(set(b))
    await stage.bed.sleep(20)
    stage.bed.endSession(stage.client.session!)
    await stage.bed.sleep(400)
  },

  async 'closes during moves'(stage) {
    await stage.ask({ type: 'addWatch', path: '/units', isRecursive: true })
    for (const step of closingSteps)
      for (const isInTarget of [false, true]) {
        const owner = stage.connect()
        await owner.ask(create(`${a}/lock-`, CreateMode.ephemeralSequential))
        await stage.bed.move(b, isInTarget ? 4 - stage.bed.chronicle.ownerOf(a) : 2)
        await owner.ask(set(b))
        await stage.moveAndAt(step, () => stage.bed.endSession(owner.session!))
        await stage.dismiss(owner)
      }
  },

  async 'write in flight during a close'(stage) {
    const { bed } = stage
    const owner = stage.connect(bed.leaderOf(2))
    await owner.ask(create(`${a}/lock-`, CreateMode.ephemeralSequential))
    await owner.ask(set(b))
    stage.holdUpstream(2, bed.servers)
    void owner.ask(set(b))
    await bed.sleep(5)
    bed.endSession(owner.session!)
    await bed.sleep(300)
  },

  async 'counts during moves'(stage) {
    const { bed } = stage
    await stage.client.ensure([`${b}/x`])
    const state = { isMoving: true }
    const moves = [a, b].map(async (unit) => {
      for (const group of [3, 1, 2, 3]) await bed.move(unit, group)
    })
    void Promise.all(moves).then(() => (state.isMoving = false))
    while (state.isMoving) await stage.ask({ type: 'getAllChildrenNumber', path: '/units' })
  },

  async 'empty containers during moves'(stage) {
    const item = `${a}/box/item`
    for (let count = 0; count < 3; count++) {
      await stage.ask(create(`${a}/box`, CreateMode.container), create(item))
      await stage.moveAndAt('renew', () => {
        void stage.ask({ type: 'delete', path: item, version: -1 })
      })
    }
  },

  async 'recalls during moves'(stage) {
    const { bed } = stage
    for (const step of ['freeze', 'compare', 'commit', 'release'] as const) {
      await bed.move(a, 1)
      await stage.moveAndAt(step, () => bed.requestMove(a, 0, bed.leaderOf(0)))
      await stage.ask(set(a))
    }
  },

  async 'election in the root group'(stage) {
    await stage.ask(get(a, true))
    await stage.elect(0)
    await stage.ask(set(a))
  },

  async 'election after a write'(stage) {
    await stage.ask(set(a))
    stage.lag(1, 700)
    void stage.ask(create(`${a}/n-`, CreateMode.persistentSequential))
    await stage.bed.sleep(10)
    await stage.elect(1)
  },

  async 'election after a refusal'(stage) {
    await stage.bed.move(a, 2)
    await stage.ask(set(a), set(b))
    stage.lag(0)
    await stage.bed.move(a, 1)
    stage.lag(2)
    void stage.ask(set(`${a}/x`))
    await stage.bed.sleep(10)
    stage.holdUpstream(2)
    void stage.ask(set(b))
    await stage.bed.sleep(10)
    await stage.elect(2)
  },

  async 'election after a release'(stage) {
    await stage.ask({ type: 'addWatch', path: a, isRecursive: true })
    stage.lag(1, 700)
    await stage.write(a)
    await stage.bed.move(a, 2)
    await stage.write(`${a}/x`)
    await stage.elect(1)
  },

  async 'election during a barrier'(stage) {
    await stage.ask(get(a, true), get(b))
    stage.holdUpstream(1)
    void stage.ask(get(b))
    await stage.bed.sleep(10)
    await stage.elect(1)
  },

  async 'election after an arrival'(stage) {
    await stage.ask(get(a, true), get(b, true))
    stage.lag(1)
    await stage.bed.move(a, 2)
    await stage.write(a)
    await stage.elect(2)
  },

  async 'snapshot after a write'(stage) {
    await stage.ask(set(a))
    stage.lag(1, 700)
    const lost = stage.ask(create(`${a}/n-`, CreateMode.persistentSequential))
    await stage.write(a)
    await lost
  },

  async 'root group without a quorum'(stage) {
    const { bed, client } = stage
    await stage.ask(get(a, true))
    const others = bed.servers.filter(({ host }) => host.name !== client.server)
    for (const { host } of others) host.pause()
    await bed.sleep(2_500)
    for (const { host } of others) host.resume()
  },

  async 'observer loses its replica'(stage) {
    const { servers } = stage.bed
    const watcher = stage.connect(servers[3])
    await watcher.ask(get(a, true))
    const { host } = servers.find(
      ({ replicas }) => replicas.get(1)?.replica?.tree.watches.watchCount === 1,
    )!
    const writer = stage.connect(servers.find((server) => server.host !== host))
    host.pause()
    await writer.insist(set(a))
    // A channel ends after three seconds of silence.
    await stage.bed.sleep(4_500)
    host.resume()
    await watcher.insist(get(a))
  },
} satisfies Record<string, (stage: RaceStage) => Promise<void>>

export type Race = keyof typeof races

/** The client's last checkpoint has a higher position for group 2 than for group 1. Then it misses a change of `a` in group 1. */
async function watchWhileGroup2Leads(stage: RaceStage): Promise<void> {
  await stage.write(...Array.from({ length: 30 }, () => b))
  await stage.bed.sleep(250)
  await stage.ask(get(a, true))
  stage.lag(1, 700)
  await stage.write(a)
}

/** It uses Zab, which elects the same server in every group. */
export function playRace(race: Race, seed: number): Promise<SimulationResult> {
  const isElection = race.startsWith('election')
  const bed = new PartitionBed({
    seed,
    trace,
    groups: 3,
    observerCount: race.startsWith('observer') ? 1 : 0,
    isQuiet: isElection,
    partitions: { checkpointIntervalMs: 100, balanceIntervalMs: 600_000 },
    settings: {
      leaderDiskLagMs: 0,
      zxidCounterMax: 0xffff_fffe,
      containerCheckIntervalMs: 100,
      // A replica that has lagged keeps its lanes if it catches up from the log, and loses them with a snapshot.
      ...(isElection && { commitLogCount: 500, forceSnapshotSync: false }),
      ...(race.startsWith('snapshot') && { forceSnapshotSync: true }),
    },
  })
  return bed.play(async () => {
    const stage = await RaceStage.create(bed)
    await races[race](stage)
    await stage.finish()
  })
}
