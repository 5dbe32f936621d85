/** A server that is silently cut off from the majority, or lags far behind it, lets its clients go in time to keep their sessions. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { ZooKeeper } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { Prng } from '@quorate/simulator/prng'
import { type Consensus, consensusLine } from '../../harness/consensus.ts'
import { tryCreate } from '../../harness/node-calls.ts'
import { freePort } from '../../harness/ports.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { ServerGroup } from '../../harness/server-group.ts'
import { type ServerKind, ServerProcess } from '../../harness/server-process.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { RelayNetwork } from '../faults/network/relay-network.ts'
import { between } from '../faults/scene.ts'
import { StockClients } from './stock-clients.ts'

const ids = [1, 2, 3]
/** The timeouts of ZooKeeper's example configuration. */
const timeouts = ['tickTime=2000', 'initLimit=10', 'syncLimit=5']
export const shortestSessionMs = 4_000

interface Mode {
  /** The kind of servers 2 and 3, one of which leads. */
  readonly others?: ServerKind
  readonly lines?: readonly string[]
}

class RelayedEnsemble extends ServerGroup<ServerProcess> {
  readonly members: readonly ServerProcess[]
  readonly #network: RelayNetwork

  constructor(network: RelayNetwork, consensus: Consensus, { others = quorate, lines = [] }: Mode) {
    super()
    this.#network = network
    this.members = ids.map((id) => {
      const configuration = [
        ...timeouts,
        ...lines,
        consensusLine(consensus),
        ...network.serverLines(id),
      ]
      const options = { configuration, directory: join(this.directory, `server${id}`) }
      return new ServerProcess(
        id === 1 ? quorate : others,
        { id, ...network.clientAddress(id) },
        options,
      )
    })
  }

  /** Drops all traffic between this server and the others. */
  cutOff(server: ServerProcess): Promise<void> {
    const id = this.members.indexOf(server) + 1
    return this.#network.cut(between([id], ids.toSpliced(id - 1, 1)))
  }

  /** Keeps the link from the leader to this server busy for ten seconds. */
  async congest(leader: ServerProcess, server: ServerProcess): Promise<void> {
    const from = this.members.indexOf(leader) + 1
    const to = this.members.indexOf(server) + 1
    this.#network.narrow({ from, to }, 100_000)
    assert.ok(await tryCreate(leader, '/large', 'x'.repeat(1_000_000)))
  }

  override async dispose(): Promise<void> {
    await super.dispose()
    this.#network.dispose()
  }
}

/** The clients move once in each run, because Apache's C client retries only the second of two addresses from then on. */
export async function runCutOff(
  consensus: Consensus,
  sessionTimeoutMs: number,
  role: 'follower' | 'leader' | 'lagging',
  mode: Mode = {},
): Promise<ReadonlyMap<string, number>> {
  const network = await RelayNetwork.create({ voterCount: 3, observerCount: 0 }, new Prng('cut'))
  await using ensemble = new RelayedEnsemble(network, consensus, mode)
  await Promise.all(ensemble.members.map((member) => member.start()))
  await ensemble.awaitServing()
  const leader = await ensemble.awaitLeader()
  const follower = ensemble.members.find((member) => member !== leader)!
  const [server, other] = role === 'leader' ? [leader, follower] : [follower, leader]

  // The second address refuses connections at first, so that all clients begin at the first.
  const listenPort = await freePort()
  const hosts = `${server.address},127.0.0.1:${listenPort}`
  await using clients = new StockClients(ensemble, [hosts])
  await clients.start(sessionTimeoutMs)
  await using disposables = new AsyncDisposableStack()
  disposables.use(await TcpProxy.start(other.port, { listenPort }))

  await clients.expectDisconnect(hosts, `cutting off ${server.name}`, () =>
    role === 'lagging' ? ensemble.congest(leader, server) : ensemble.cutOff(server),
  )
  await network.heal()
  await ensemble.awaitServing()
  return new Map([['acknowledged writes', await clients.finish()]])
}

/** Cuts off the only server of a mutex's holder. @returns how long before a rival had the lock its holder gave it up */
export async function cutOffHolder(
  consensus: Consensus,
  role: 'follower' | 'leader',
  mode: Mode = {},
): Promise<number> {
  const network = await RelayNetwork.create({ voterCount: 3, observerCount: 0 }, new Prng('cut'))
  await using ensemble = new RelayedEnsemble(network, consensus, mode)
  await Promise.all(ensemble.members.map((member) => member.start()))
  await ensemble.awaitServing()
  const leader = await ensemble.awaitLeader()
  const follower = ensemble.members.findLast((member) => member !== leader)!
  const [server, other] = role === 'leader' ? [leader, follower] : [follower, leader]
  await using holder = new ZooKeeper(server.address, { timeout: shortestSessionMs })
  await using rival = new ZooKeeper(other.address)
  const held = await new Mutex(holder, '/apps/lock').acquire()
  let lostAtMs = Infinity
  held.lost.addEventListener('abort', () => (lostAtMs = performance.now()))
  await ensemble.cutOff(server)
  await new Mutex(rival, '/apps/lock').acquire()
  return performance.now() - lostAtMs
}
