/** The setting of every scripted race: two units in two groups, and a client whose server can be made to lag in any group. */
import type { MoveStep } from '@quorate/partition/control/steps'
import type { Operation } from '../../src/client/operation.ts'
import type { PartitionBed } from '../../src/partitions/bed/partition-bed.ts'
import type { Reply, ScriptedClient } from '../../src/partitions/bed/scripted-client.ts'
import type { PartitionServer } from '../../src/partitions/servers/partition-server.ts'

/** They start in groups 1 and 2. Group 3 starts empty. */
export const a = '/units/a'
export const b = '/units/b'

export function set(path: string): Operation {
  return { type: 'setData', path, data: 'changed', version: -1 }
}

export function get(path: string, watch = false): Operation {
  return { type: 'getData', path, watch }
}

export class RaceStage {
  readonly bed: PartitionBed
  /** It leads no group. */
  readonly #server: PartitionServer
  readonly #clients: ScriptedClient[] = []
  /** Is connected to another server. */
  readonly #writer: ScriptedClient
  /** Is connected to the server that lags. */
  readonly client: ScriptedClient

  private constructor(bed: PartitionBed) {
    const leaders = new Set([0, 1, 2, 3].map((group) => bed.leaderOf(group)))
    this.bed = bed
    this.#server = bed.servers.find((server) => !leaders.has(server))!
    this.client = this.connect()
    this.#writer = this.connect(bed.leaderOf(0))
  }

  static async create(bed: PartitionBed): Promise<RaceStage> {
    await bed.until(() => (bed.leaderOf(3) === undefined ? 'group 3 has no leader' : undefined))
    const stage = new RaceStage(bed)
    await stage.#writer.ensure(['/shared', '/units', a, b, `${a}/x`])
    await bed.move(a, 1)
    await bed.move(b, 2)
    await bed.settle()
    return stage
  }

  connect(server: PartitionServer = this.#server): ScriptedClient {
    const client = this.bed.connect({ servers: [server.host.name], splitsSetWatches: true })
    this.#clients.push(client)
    return client
  }

  /** The client's requests, one after the other. */
  async ask(...operations: readonly Operation[]): Promise<void> {
    for (const operation of operations) await this.client.ask(operation)
  }

  pipeline(...operations: readonly Operation[]): Promise<readonly Reply[]> {
    return Promise.all(operations.map((operation) => this.client.ask(operation)))
  }

  /** Another client sets these nodes in order. Afterwards every replica that does not lag has the changes. */
  async write(...paths: readonly string[]): Promise<void> {
    for (const path of paths) await this.#writer.ask(set(path))
    await this.bed.sleep(10)
  }

  /** The client's server falls behind in a group. After 300 ms of silence its replica would stop serving. */
  lag(group: number, durationMs = 190): void {
    this.bed.lag(this.#server, group, durationMs)
  }

  /** What the followers send to the group's leader is delayed: by default only that of the client's server. */
  holdUpstream(group: number, servers: readonly PartitionServer[] = [this.#server]): void {
    for (const server of servers) this.bed.lag(server, group, 250, 'to leader')
  }

  /** Hands over the leadership of a group, and waits for the election. */
  async elect(group: number): Promise<void> {
    this.bed.leaderOf(group)!.replicas.get(group)!.replica!.transferLeadership()
    await this.bed.sleep(500)
  }

  /** Resolves when the client is served again. */
  async reconnect(): Promise<void> {
    const { client } = this
    const count = client.connectionCount
    client.process.reconnect()
    await this.bed.until(() => (client.connectionCount > count ? undefined : 'no reconnect'))
  }

  /** Sends the writes, and reconnects once the last has been committed but before any reply is read. */
  async loseReplies(...writes: readonly Operation[]): Promise<void> {
    const { client, bed } = this
    const xids = writes.map((write) => client.process.ask(write)!)
    client.process.host.pause()
    await bed.until(() =>
      bed.chronicle.commitOf(client.session!, xids.at(-1)!) ? undefined : 'it is not committed',
    )
    const isServed = this.reconnect()
    client.process.host.resume()
    await isServed
  }

  /** Asks for a move of unit `a` to the other one of groups 1 and 3, and acts at one of its steps. Resolves when no move is left. */
  async moveAndAt(awaited: MoveStep, act: () => void): Promise<void> {
    const { bed } = this
    let hasActed = false
    const observer = (step: string): void => {
      if (step !== awaited || hasActed) return
      hasActed = true
      act()
    }
    bed.stepObservers.add(observer)
    bed.requestMove(a, bed.chronicle.ownerOf(a) === 1 ? 3 : 1, bed.leaderOf(0))
    await bed.until(() => (hasActed ? undefined : `step ${awaited} was not reached`))
    await bed.settle()
    bed.stepObservers.delete(observer)
  }

  /** The reply to the last write proves that the client has received all its events. */
  async finish(): Promise<void> {
    await this.client.insist(set('/shared'))
    for (const client of this.#clients) await this.dismiss(client)
    await this.bed.until(() => this.bed.chronicle.leftoverSession())
    await this.bed.settle()
  }

  async dismiss(client: ScriptedClient): Promise<void> {
    if (!client.process.host.isUp) return
    await client.ask({ type: 'closeSession' })
    client.process.kill(true)
  }
}
