/**
 * Instances of fast leader election, and a network that carries their notifications.
 *
 * 1. Notifications from one server to another arrive in order, or not at all once their connection has broken.
 * 2. As between real servers, only the newest notification waits for a connection. A new connection starts with that one, or else with
 *    the last one sent.
 */
import type { Membership } from '../../../src/quorum/membership.ts'
import type {
  ElectionHost,
  ElectionOptions,
  ElectionStart,
} from '../../../src/zab/election/election-ports.ts'
import { FastLeaderElection } from '../../../src/zab/election/fast-leader-election.ts'
import type { Vote } from '../../../src/zab/election/vote.ts'
import type { Notification } from '@quorate/protocol/peer/notification'
import { MemoryNetwork, MemoryNode, pairOf } from '../../world/memory-network.ts'
import { neutralHost } from './neutral-host.ts'

export interface WorldObserver {
  sent?(from: number, to: number, notification: Notification): void
  heard?(from: number, to: number, notification: Notification): void
  decided?(serverId: number, state: string, vote: Vote): void
  voterLeft?(serverId: number, voterId: number): void
  leaderLeft?(serverId: number): void
  connectsToAll?(serverId: number): void
  membershipSeen?(serverId: number, text: string): void
  reported?(serverId: number, code: string): void
}

export interface Message {
  readonly from: number
  readonly to: number
  readonly notification: Notification
  readonly dueMs: number
}

interface Path {
  waiting: Notification | undefined
  last: Notification | undefined
}

export class TestServer extends MemoryNode {
  ledger: ElectionStart = { lastZxid: 0, currentEpoch: 0 }
  machine!: FastLeaderElection
  readonly pathById = new Map<number, Path>()
}

export interface ElectionWorldOptions {
  readonly membership: Membership
  readonly serverIds: readonly number[]
  readonly options?: Partial<ElectionOptions>
  /** The latency of a message. Without it, messages wait for {@link ElectionWorld.deliver}. */
  readonly delayMs?: () => number
  /** Whether connections to a server that is down are refused, or hang. */
  readonly isRefusing?: boolean
  readonly observer?: WorldObserver
}

export class ElectionWorld extends MemoryNetwork<TestServer> {
  /** Membership texts that servers can read. */
  readonly membershipByText = new Map<string, Membership>()
  readonly #options: ElectionOptions
  readonly #delayMs: (() => number) | undefined
  readonly #isRefusing: boolean
  readonly #observer: WorldObserver
  #inFlight: Message[] = []
  readonly #connected = new Set<string>()

  constructor({
    membership,
    serverIds,
    options,
    delayMs,
    isRefusing = true,
    observer,
  }: ElectionWorldOptions) {
    super()
    this.#options = {
      minNotificationIntervalMs: 200,
      maxNotificationIntervalMs: 60_000,
      finalizeWaitMs: 200,
      reconfigEnabled: true,
      ...options,
    }
    this.#delayMs = delayMs
    this.#isRefusing = isRefusing
    this.#observer = observer ?? {}
    for (const id of serverIds) this.add(id, membership)
  }

  add(id: number, membership: Membership): TestServer {
    this.membershipByText.set(membership.text, membership)
    const server = new TestServer(this, id, membership)
    this.serverById.set(id, server)
    server.machine = this.#machineOf(id)
    return server
  }

  /** Begins an election, after a crash with nothing in memory. */
  start(id: number): void {
    const server = this.server(id)
    server.isUp = true
    server.machine.start(server.ledger)
  }

  crash(id: number): void {
    const server = this.server(id)
    server.crash()
    server.pathById.clear()
    for (const other of this.serverById.keys()) this.disconnect(id, other)
    server.machine = this.#machineOf(id)
  }

  disconnect(a: number, b: number): void {
    const wasConnected = this.#connected.delete(pairOf(a, b))
    this.#inFlight = this.#inFlight.filter(({ from, to }) => pairOf(from, to) !== pairOf(a, b))
    if (!wasConnected) return
    for (const [id, other] of [[a, b] as const, [b, a] as const])
      if (this.server(id).isUp) this.server(id).machine.connectionLost(other)
  }

  /** Delivers the oldest message that is `wanted`. @returns whether there was one */
  deliver(wanted: (message: Message) => boolean = () => true): boolean {
    const index = this.#inFlight.findIndex(wanted)
    if (index === -1) return false
    const [message] = this.#inFlight.splice(index, 1)
    this.tell(message)
    return true
  }

  drop(wanted: (message: Message) => boolean): number {
    const before = this.#inFlight.length
    this.#inFlight = this.#inFlight.filter((message) => !wanted(message))
    return before - this.#inFlight.length
  }

  /** Delivers a notification, which need not have been sent. */
  tell({ from, to, notification }: Pick<Message, 'from' | 'to' | 'notification'>): void {
    const server = this.server(to)
    if (!server.isUp) return
    this.#observer.heard?.(from, to, notification)
    server.machine.received(from, notification)
  }

  #machineOf(id: number): FastLeaderElection {
    const server = this.server(id)
    const host: ElectionHost = {
      ...neutralHost,
      decided: (state, vote) => this.#observer.decided?.(id, state, vote),
      voterLeft: (voterId) => this.#observer.voterLeft?.(id, voterId),
      leaderLeft: () => this.#observer.leaderLeft?.(id),
      membershipSeen: (text) => this.#adopt(id, text),
    }
    return new FastLeaderElection({
      serverId: id,
      options: this.#options,
      memberships: server,
      transport: {
        send: (to, notification) => this.#send(id, to, notification),
        connectAll: () => this.#connectAll(id),
        get hasDelivered() {
          return [...server.pathById.values()].some((path) => path.waiting === undefined)
        },
        restart: () => this.#restart(id),
      },
      clock: server,
      host,
      report: ({ code }) => this.#observer.reported?.(id, code),
    })
  }

  /** As the engine does: the newer membership is adopted, and the election restarts. */
  #adopt(id: number, text: string): void {
    this.#observer.membershipSeen?.(id, text)
    const membership = this.membershipByText.get(text)
    if (membership === undefined) return
    const server = this.server(id)
    server.committed = membership
    if (membership.version > server.lastSeen.version) server.lastSeen = membership
    server.machine.stop()
    server.machine.start(server.ledger)
  }

  #send(from: number, to: number, notification: Notification): void {
    this.#observer.sent?.(from, to, notification)
    this.#path(from, to).waiting = notification
    this.#connect(from, to)
  }

  #connectAll(id: number): void {
    this.#observer.connectsToAll?.(id)
    for (const to of this.server(id).pathById.keys()) this.#connect(id, to)
  }

  #restart(id: number): void {
    for (const other of this.serverById.keys()) this.disconnect(id, other)
    this.server(id).pathById.clear()
  }

  #connect(a: number, b: number): void {
    const pair = pairOf(a, b)
    if (!this.#connected.has(pair)) {
      if (this.isCut(a, b)) return
      if (this.serverById.get(b)?.isUp !== true) {
        const delayMs = this.#delayMs?.()
        if (delayMs !== undefined && this.#isRefusing)
          this.server(a).after(delayMs, () => this.server(a).machine.unreachable(b))
        return
      }
      this.#connected.add(pair)
      for (const [from, to] of [[a, b] as const, [b, a] as const]) {
        const path = this.#path(from, to)
        path.waiting ??= path.last
        this.#flush(from, to)
      }
    }
    this.#flush(a, b)
  }

  #flush(from: number, to: number): void {
    const path = this.#path(from, to)
    const notification = path.waiting
    if (notification === undefined) return
    path.last = notification
    path.waiting = undefined
    const earlier = this.#inFlight.findLast((one) => one.from === from && one.to === to)
    const delayMs = this.#delayMs?.() ?? Number.POSITIVE_INFINITY
    const dueMs = Math.max(this.nowMs + delayMs, earlier?.dueMs ?? 0)
    const message = { from, to, notification, dueMs }
    this.#inFlight.push(message)
    if (dueMs < Infinity)
      this.after(dueMs - this.nowMs, () => this.deliver((one) => one === message))
  }

  #path(from: number, to: number): Path {
    const { pathById } = this.server(from)
    let path = pathById.get(to)
    if (path === undefined) {
      path = { waiting: undefined, last: undefined }
      pathById.set(to, path)
    }
    return path
  }
}
