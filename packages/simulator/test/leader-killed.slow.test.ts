/**
 * The leader ends at each point of a create: behind every event between the call and its answer. The caller is answered as if nothing
 * had happened, and the node is there once.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CreateOptions, ZooKeeper } from '@quorate/client/core'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { createClientWorld } from '../src/client/client-world.ts'
import { Network } from '../src/network/network.ts'
import { PromiseTurns, runContinuations } from '../src/promise-turns.ts'
import { Ensemble } from '../src/server/ensemble.ts'
import { createEnsembleMember, memberTiming } from '../src/server/ensemble-member-factory.ts'
import { TestWorld } from './test-world.ts'

const kinds: readonly CreateOptions[] = [
  {},
  { sequential: true },
  { ephemeral: true },
  { ephemeral: true, sequential: true },
  { container: true },
  { ttl: 60_000 },
]

/** Three servers and a client, moved on event by event. */
class Scene {
  readonly ensemble: Ensemble
  readonly zk: ZooKeeper
  readonly #world: TestWorld
  readonly #turns = new PromiseTurns()

  constructor(seed: number) {
    const world = new TestWorld(seed)
    const network = new Network(world)
    this.#world = world
    this.ensemble = new Ensemble(world, network, {
      ...memberTiming,
      voterCount: 3,
      observerCount: 0,
      spareCount: 0,
      parse: parseMembership,
      // A local session is lost with its server.
      createMember: (driver, options) =>
        createEnsembleMember(driver, {
          ...options,
          replica: { ...options.replica, localSessionsEnabled: false },
        }),
    })
    for (const server of this.ensemble.servers) server.start()
    const host = world.host('client')
    network.addHost(host)
    const clientWorld = createClientWorld({
      host,
      network,
      random: world.random.fork('client'),
      turns: this.#turns,
      observe: () => {},
      tapped: () => {},
    })
    const servers = this.ensemble.servers.map((server) => `${server.host.name}:2181`)
    this.zk = new ZooKeeper(servers.join(','), { timeout: 10_000 }, clientWorld)
  }

  async step(): Promise<void> {
    assert.ok(this.#world.scheduler.runNext())
    if (!this.#turns.isDue) return
    await runContinuations()
    this.#turns.end()
  }

  /** Moves the world on until the promise settles. */
  async until<T>(promise: Promise<T>): Promise<T> {
    const settled = { is: false }
    const settle = (): void => {
      settled.is = true
    }
    promise.then(settle, settle)
    while (!settled.is) await this.step()
    return promise
  }
}

interface Way {
  readonly options: CreateOptions
  readonly losesPower: boolean
}

/** Returns false when the create was answered before as many events. */
async function endLeaderAt(
  seed: number,
  { options, losesPower }: Way,
  eventCount: number,
): Promise<boolean> {
  const scene = new Scene(seed)
  const { zk, ensemble } = scene
  await scene.until(zk.create('/parent'))

  let isAnswered = false
  const created = zk.create('/parent/node', 'value', options)
  created.finally(() => (isAnswered = true)).catch(() => {})
  for (let i = 0; i < eventCount; i++) await scene.step()
  if (isAnswered) return false

  assert.ok(ensemble.leader !== undefined)
  ensemble.leader.end(losesPower)
  const path = await scene.until(created)
  await scene.until(zk.sync('/parent'))
  assert.deepEqual(await scene.until(zk.children('/parent')), [path.slice('/parent/'.length)])
  assert.equal(await scene.until(zk.get(path)), 'value')
  return true
}

const ways = kinds.flatMap((options) =>
  [false, true].map((losesPower) => ({ options, losesPower })),
)

test('a create is answered and done once whenever the leader ends', async () => {
  let pointCount = 0
  for (const [seed, way] of [...ways, ...ways.slice(0, 2)].entries()) {
    let at = 0
    while (await endLeaderAt(seed, way, at)) at++
    assert.ok(at > 10, `${at} events`)
    pointCount += at
  }
  assert.ok(pointCount >= 200, `${pointCount} points`)
})
