/** An ensemble under observation: runs it until a condition holds, and ends the run at the first violation. */
import { isNoOp } from '@quorate/consensus/parts/log/txn-bytes'
import { Agreement, ComplianceViolation } from './agreement.ts'
import type { EngineEnsemble, EngineUnderTest } from './engine-ensemble.ts'
import { ObservedServer } from './observed-server.ts'
import { randomOf } from './random.ts'

export interface EnsembleShape {
  readonly voters: readonly number[]
  readonly observers?: readonly number[]
  readonly seed?: number
}

export class ObservedEnsemble {
  readonly servers: readonly ObservedServer[]
  readonly voters: readonly ObservedServer[]
  readonly agreement: Agreement
  readonly patienceMs: number
  readonly #ensemble: EngineEnsemble
  #violation: Error | undefined

  constructor(engine: EngineUnderTest, { voters, observers = [], seed = 1 }: EnsembleShape) {
    this.patienceMs = engine.patienceMs
    this.agreement = new Agreement({
      voters,
      hasEpochs: engine.serverCountMax > 1,
      isDurable: (serverId, zxid) => this.#ensemble.isDurable(serverId, zxid),
    })
    const parts = {
      agreement: this.agreement,
      syncsAnsweredAt: new Map<string, number>(),
      // An engine may log no-ops of its own, which it applies but never delivers.
      ledgerOf: (serverId: number) =>
        this.#ensemble.ledger(serverId).filter(({ bytes }) => !isNoOp(bytes)),
      failed: (violation: Error) => {
        this.#violation ??= violation
      },
    }
    this.servers = [...voters, ...observers].map((id) => new ObservedServer(id, parts))
    this.voters = this.servers.slice(0, voters.length)
    this.#ensemble = engine.createEnsemble({
      voters,
      observers,
      random: randomOf(seed),
      hostOf: (serverId) => this.server(serverId),
    })
  }

  server(id: number): ObservedServer {
    const server = this.servers.find((it) => it.id === id)
    if (server === undefined) throw new Error(`there is no server ${id}`)
    return server
  }

  /** The leader. If there are several, the one with the highest epoch. */
  get leader(): ObservedServer {
    const leading = this.servers.filter((it) => it.isLeading)
    const [first] = leading.toSorted((a, b) => b.leading.epoch - a.leading.epoch)
    if (first === undefined) throw new Error('no server is the leader')
    return first
  }

  get learners(): readonly ObservedServer[] {
    return this.servers.filter((it) => it.term !== undefined && !it.isLeading)
  }

  start(...servers: readonly ObservedServer[]): void {
    for (const server of servers) {
      if (server.isUp) continue
      server.isUp = true
      this.#ensemble.start(server.id)
    }
    this.#throwViolation()
  }

  crash(...servers: readonly ObservedServer[]): void {
    for (const server of servers) {
      if (!server.isUp) continue
      server.crashed()
      this.#ensemble.crash(server.id)
    }
    this.#throwViolation()
  }

  cut(a: ObservedServer, b: ObservedServer): void {
    this.#ensemble.cut(a.id, b.id)
    this.#throwViolation()
  }

  heal(a: ObservedServer, b: ObservedServer): void {
    this.#ensemble.heal(a.id, b.id)
    this.#throwViolation()
  }

  /** Partitions a server from all others. */
  isolate(server: ObservedServer): void {
    for (const other of this.servers) if (other !== server) this.cut(server, other)
  }

  healAll(): void {
    for (const a of this.servers) for (const b of this.servers) if (a.id < b.id) this.heal(a, b)
  }

  holdDisk(server: ObservedServer): void {
    this.#ensemble.holdDisk(server.id)
  }

  releaseDisk(server: ObservedServer): void {
    this.#ensemble.releaseDisk(server.id)
    this.#throwViolation()
  }

  /** Runs one event. @returns whether there was one */
  step(): boolean {
    const hasRun = this.#ensemble.step()
    this.#throwViolation()
    return hasRun
  }

  run(durationMs: number): void {
    const endMs = this.#ensemble.nowMs + durationMs
    while (this.#ensemble.nowMs < endMs && this.step());
  }

  /** @throws ComplianceViolation if the condition is still false after `limitMs` */
  runUntil(what: string, condition: () => boolean, limitMs: number = this.patienceMs): void {
    const endMs = this.#ensemble.nowMs + limitMs
    while (!condition()) {
      if (this.#ensemble.nowMs >= endMs || !this.step())
        throw new ComplianceViolation(`timed out after ${limitMs} ms waiting until ${what}`)
    }
  }

  /** Starts the servers that are down, and runs until all serve. */
  startAll(): void {
    this.start(...this.servers)
    this.runUntilServing(this.servers)
  }

  runUntilServing(servers: readonly ObservedServer[]): void {
    const isServing = (): boolean =>
      servers.some((it) => it.isLeading) &&
      servers.every((it) => it.term !== undefined && it.term.epoch === this.agreement.epochMax)
    this.runUntil('all of them serve, with one leader', isServing)
  }

  /** Runs until all of them have delivered everything that any server has. */
  runUntilCaughtUp(servers: readonly ObservedServer[] = this.servers): void {
    this.runUntil('all of them have the same transactions', () =>
      servers.every((it) => it.term !== undefined && it.position === this.agreement.order.length),
    )
  }

  /** Runs until the transaction was delivered, by all of them. */
  runUntilDelivered(text: string, servers: readonly ObservedServer[] = this.servers): void {
    this.runUntil(`"${text}" is delivered`, () =>
      this.agreement.order.some((it) => it.text === text),
    )
    this.runUntilCaughtUp(servers)
  }

  #throwViolation(): void {
    if (this.#violation !== undefined) throw this.#violation
  }
}
