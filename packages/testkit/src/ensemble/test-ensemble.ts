/**
 * A whole ensemble in the process of a test: the same servers as `quorate ensemble` runs, on loopback ports and with their data in memory.
 *
 * 1. A member is *settled* when it serves a leader that it can reach together with a majority, or when there is no such majority and it
 *    serves no clients. Methods that change the network resolve when all running members are settled.
 */
import type { CodecChoice, ZooKeeper } from '@quorate/client/core'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { LogSink } from '@quorate/server/logging/server-log'
import { endSession, type Expirable, loginOf } from '../client/end-session.ts'
import {
  type AnyZooKeeper,
  type IsolateOptions,
  type TestClientOptions,
  TestClients,
} from '../client/test-clients.ts'
import { socketWorld } from '../client/test-world.ts'
import { PeerNetwork } from '../network/peer-network.ts'
import { ReservedPorts } from '../network/reserved-ports.ts'
import { isPortTaken, silence } from '../server/hosted-server.ts'
import {
  type AdminOption,
  adminSettings,
  loopback,
  portSettings,
  type Settings,
  type StorageOption,
  storageSettings,
} from '../server/server-settings.ts'
import {
  type SecurityOptions,
  type TestCertificate,
  TestSecurity,
} from '../server/test-security.ts'
import { TestMember } from './test-member.ts'

/** Options of {@link startEnsemble}. */
export interface StartEnsembleOptions extends SecurityOptions, AdminOption, StorageOption {
  /** The consensus engine: `zab`, `raft` or `paxos`. Default `zab`. */
  readonly consensus?: ConsensusName
  /** The number of non-voting members, in addition to the voters. Default 0. */
  readonly observers?: number
  /** `zoo.cfg` settings for every member. */
  readonly settings?: Settings
  /** Returns the log sink for the member with this id. Default: logs are discarded. */
  readonly log?: (id: number) => LogSink
}

/** Another program may bind a reserved port before the member does. The start is then repeated with other ports. */
const startAttemptsMax = 5
const settleMs = 30_000
const pollIntervalMs = 1

/**
 * Starts an ensemble in this process, with its data in memory. Resolves when all members serve
 * clients.
 *
 *     await using ensemble = await startEnsemble(3)
 *     const zk = await ensemble.client()
 *     await (await ensemble.leader()).kill()
 *
 * @param size the number of voters. Three voters tolerate the loss of one.
 * @throws ConfigError for an unknown or invalid setting
 * @throws RangeError for fewer than 2 voters or more than 50 members
 */
export async function startEnsemble(
  size = 3,
  options: StartEnsembleOptions = {},
): Promise<TestEnsemble> {
  return await TestEnsemble.start(size, options)
}

/** An ensemble that runs in the test process. Create one with {@link startEnsemble}. */
export class TestEnsemble implements AsyncDisposable {
  /** The voters in order of id, followed by the observers. */
  readonly members: readonly TestMember[]
  readonly #network: PeerNetwork
  readonly #clients: TestClients
  readonly #reserved: ReservedPorts

  /** @internal */
  static async start(size: number, options: StartEnsembleOptions): Promise<TestEnsemble> {
    checkSize(size, options)
    for (let attempt = 1; ; attempt++) {
      const security = await TestSecurity.create(options, true)
      const ports = await ReservedPorts.reserve(3 * (size + (options.observers ?? 0)))
      const ensemble = new TestEnsemble(size, ports, options, security)
      try {
        await Promise.all(ensemble.members.map((member) => member.start()))
        await ensemble.settled()
        return ensemble
      } catch (error) {
        await ensemble.close()
        if (attempt === startAttemptsMax || !isPortTaken(error)) throw error
      }
    }
  }

  private constructor(
    size: number,
    reserved: ReservedPorts,
    options: StartEnsembleOptions,
    security: TestSecurity,
  ) {
    const { consensus, tls = false, log = () => silence } = options
    const settings = {
      ...adminSettings(options),
      ...security.settings,
      ...options.settings,
      ...storageSettings(options),
      ...(consensus === undefined ? {} : { 'quorate.consensus': consensus }),
    }
    const { ports } = reserved
    this.#reserved = reserved
    this.#network = new PeerNetwork({ isRelayed: tls })
    this.#clients = new TestClients(socketWorld, security)
    const ids = Array.from({ length: ports.length / 3 }, (_, i) => i + 1)
    const serverLines = Object.fromEntries(
      ids.map((id) => {
        const [quorum, election, client] = ports.slice(3 * (id - 1))
        const role = id > size ? 'observer' : 'participant'
        const line = `${loopback}:${quorum}:${election}:${role}`
        return [`server.${id}`, tls ? line : `${line};${loopback}:${client}`]
      }),
    )
    this.members = ids.map(
      (id) =>
        new TestMember({
          id,
          isObserver: id > size,
          port: ports[3 * id - 1]!,
          network: this.#network,
          clients: this.#clients,
          serverLines,
          settings: tls ? { ...portSettings(ports[3 * id - 1]!, true), ...settings } : settings,
          log: log(id),
        }),
    )
  }

  /** The addresses of all members, such as `127.0.0.1:40001,127.0.0.1:40004,127.0.0.1:40007`. */
  get connectString(): string {
    return this.members.map(({ connectString }) => connectString).join(',')
  }

  /**
   * Returns a connected client, which is closed with the ensemble. Takes the options of `new
   * ZooKeeper`.
   */
  client<C extends CodecChoice = 'utf8'>(
    options: TestClientOptions<C> = {},
  ): Promise<ZooKeeper<C>> {
    return this.#clients.connect(this.connectString, options)
  }

  /**
   * Issues a client certificate, for the `tls` option of `client()` or of any other client.
   * @param name a common name, or a distinguished name such as `CN=app,O=Example`
   * @throws Error unless it was started with `tls: true`
   */
  certificate(name = 'client'): Promise<TestCertificate> {
    return this.#clients.certificate(name)
  }

  /**
   * Waits until a leader has a quorum, and returns it.
   * @throws Error after 30 seconds
   */
  leader(): Promise<TestMember> {
    return this.#until(() => this.members.find((member) => this.#leadsMajority(member)))
  }

  /**
   * Waits until every running member that can reach a quorum serves clients, and the others have
   * left the quorum. Silenced members are ignored.
   * @throws Error after 30 seconds
   */
  async settled(): Promise<void> {
    await this.#until(() => this.#running.every((member) => this.#isSettled(member)) || undefined)
  }

  /**
   * Partitions the network so that members reach only their own group. Members that are not listed
   * form one more group. Clients still reach all members. Resolves when the ensemble has {@link
   * settled}. A member without a quorum then answers no client, and closes each connection within a
   * third of its session timeout.
   *
   *     await ensemble.partition([leader])
   */
  async partition(...groups: readonly (readonly TestMember[])[]): Promise<void> {
    this.#network.partition(groups.map((members) => members.map(({ id }) => id)))
    await this.settled()
  }

  /**
   * Holds back all traffic to and from these members without closing any connection, as if they
   * were paused. This includes clients created by `client()`. The held traffic is delivered after
   * `heal()`. Each call replaces the set of silenced members. Resolves when the other members have
   * a leader, if they form a quorum.
   */
  async silence(...members: readonly TestMember[]): Promise<void> {
    this.#network.silence(members.map(({ id }) => id))
    this.#clients.silence(new Set(members.map(({ port }) => port)))
    await this.settled()
  }

  /**
   * Ends all partitions, silences and client isolations. Resolves when the ensemble has {@link
   * settled}.
   */
  async heal(): Promise<void> {
    this.#network.heal()
    this.#clients.heal()
    await this.settled()
  }

  /**
   * Expires a session. Its ephemeral nodes are deleted when this resolves, and its client learns of
   * the expiry when it reconnects.
   * @param session any client with a session, including one that the test kit did not create
   */
  async expire(session: Expirable): Promise<void> {
    const login = loginOf(session)
    const leader = await this.leader()
    await endSession(this.#clients.access, [{ host: loopback, port: leader.port }], login)
    // Only the member that created a local session knows it. The first byte of the session ID is that member's id.
    const origin = this.members[Number(BigInt.asUintN(64, login.id) >> 56n) - 1]
    if (origin?.leaderId === leader.id && this.#network.areConnected(origin.id, leader.id))
      await endSession(this.#clients.access, [{ host: loopback, port: origin.port }], login)
  }

  /**
   * Drops the connection of one client created by `client()`, or of all such clients. They can
   * reconnect at once.
   */
  dropConnections(client?: AnyZooKeeper): void {
    this.#clients.cut(client)
  }

  /**
   * Disconnects a client created by `client()` from all members until `heal()`. With `isSilent`,
   * the connection stays open but carries no traffic.
   */
  isolate(client: AnyZooKeeper, options: IsolateOptions = {}): void {
    this.#clients.isolate(client, options)
  }

  /**
   * Pauses a client, as a long garbage collection would. It sends no pings, receives nothing and
   * runs no timers, and its calls wait until `resumeClient`.
   */
  pauseClient(client: AnyZooKeeper): void {
    this.#clients.pause(client)
  }

  /**
   * Resumes a paused client, which then handles the input and timers that became due during the
   * pause.
   */
  resumeClient(client: AnyZooKeeper): void {
    this.#clients.resume(client)
  }

  /** Closes the clients, then stops all members permanently. */
  async close(): Promise<void> {
    for (const member of this.members) member.repairDisk()
    this.#network.heal()
    await this.#clients.closeAll()
    await Promise.all(this.members.map((member) => member.stop()))
    this.#clients.removeSecurityFiles()
    await this.#reserved.release()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  get #running(): readonly TestMember[] {
    return this.members.filter(({ isRunning }) => isRunning)
  }

  #leadsMajority(member: TestMember): boolean {
    if (member.mode !== 'leader') return false
    const followers = this.members.filter(({ leaderId }) => leaderId === member.id)
    return this.#isMajority(followers.filter(({ id }) => this.#network.areConnected(member.id, id)))
  }

  #isSettled(member: TestMember): boolean {
    // A silenced member may take long to notice, and its state has no effect on the others.
    if (this.#network.isSilent(member.id)) return true
    const reachable = this.#running.filter(({ id }) => this.#network.areConnected(member.id, id))
    if (!this.#isMajority(reachable)) return member.leaderId === undefined
    const leader = reachable.find(({ id }) => id === member.leaderId)
    return leader !== undefined && this.#leadsMajority(leader)
  }

  #isMajority(members: readonly TestMember[]): boolean {
    const known = this.members.map(({ membership }) => membership)
    const { quorums } = known.reduce((last, one) => (one.version > last.version ? one : last))
    const ids = new Set(members.map(({ id }) => id))
    return quorums.isQuorum((id) => ids.has(id))
  }

  async #until<T>(look: () => T | undefined): Promise<T> {
    const overdueAtMs = performance.now() + settleMs
    for (;;) {
      const found = look()
      if (found !== undefined) return found
      if (performance.now() > overdueAtMs) throw this.#unsettled()
      await new Promise((resolve) => setTimeout(resolve, pollIntervalMs))
    }
  }

  #unsettled(): Error {
    const found = this.members.map(({ id, isRunning, mode }) => {
      const state = isRunning ? (mode ?? 'looking for a leader') : 'stopped'
      return `server ${id}: ${state}`
    })
    return new Error(
      `The ensemble did not settle within ${settleMs} ms (${found.join(', ')}). A majority of the voters must be running and connected.`,
    )
  }
}

function checkSize(size: number, { observers = 0 }: StartEnsembleOptions): void {
  if (isCount(size - 2) && isCount(observers) && size + observers <= 50) return
  throw new RangeError(
    `Cannot start an ensemble of ${size} voters and ${observers} observers. Use at least 2 voters and at most 50 members, or startServer() for a standalone server.`,
  )
}

function isCount(count: number): boolean {
  return Number.isInteger(count) && count >= 0
}
