/**
 * The engine of `quorate shadow`: an observer that is in no membership, and that its owner directs to a leader (ADR 62).
 *
 * 1. It has no election, accepts no connection and ignores reconfigurations, so nothing can make it a voter.
 * 2. It introduces itself with the accepted epoch 0. An Apache leader that is choosing its epoch exceeds that of any learner.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Engine, EngineState, EngineStatus } from '../engine/engine.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import { GrantGate } from '../parts/peers/grant-gate.ts'
import { RivalGate } from '../parts/peers/rival-gate.ts'
import { LogSync } from '../parts/log/log-sync.ts'
import { ProposalWindow } from '../parts/log/proposal-window.ts'
import type { RoleEnd } from '../parts/role-life.ts'
import { Learner } from './learner/learner.ts'
import type { RoleParts } from './role-parts.ts'
import { ledgerOf } from './zab-member.ts'
import type { ZabLedger, ZabPorts } from './zab-ports.ts'
import { VotelessEngine } from '../parts/voteless-engine.ts'

export class ZabShadow extends VotelessEngine implements Engine {
  readonly name = 'zab'
  isSettling = false
  /** Why the last role ended by itself. */
  lastEnd: RoleEnd | undefined
  readonly #parts: RoleParts
  #learner: Learner | undefined
  #isServing = false

  constructor(options: EngineOptions, enginePorts: EnginePorts) {
    super()
    const ports = portsOf(enginePorts)
    const logSync: LogSync = new LogSync(ports.ledger, ports.clock, () => window.lastDelivered)
    const window = new ProposalWindow(options.commitLogCount, logSync, options.commitLogBytesMax)
    window.reset(ports.ledger.recent, ports.ledger.lastZxid)
    this.#parts = {
      options: { ...options, reconfigEnabled: false, observerReconnectDelayMs: 0 },
      ports,
      window,
      logSync,
      grants: new GrantGate(ports, window),
      rivals: new RivalGate(options, ports, ports.ledger),
      epochHeard: 0,
      failedFetchCount: 0,
      ended: (end) => {
        this.lastEnd = end
        this.stop(() => {})
      },
      established: () => (this.#isServing = true),
      servedBy: (_epoch, peerId) => new Set([peerId]),
      activated() {},
    }
  }

  get state(): EngineState {
    return this.#learner === undefined ? 'looking' : 'observing'
  }

  start(): void {}

  observe(leaderId: number): void {
    const { options, ports } = this.#parts
    assertInvariant(this.state === 'looking' && !this.isSettling, 'a shadow has one role at a time')
    const isMember = ports.memberships.committed.memberById.has(options.serverId)
    assertInvariant(!isMember, 'the ID of a shadow is in no membership')
    this.lastEnd = undefined
    this.#learner = new Learner(this.#parts, leaderId, true, undefined)
    this.#learner.start()
  }

  /** Leaves the leader. {@link observe} may be called again after `done`. */
  stop(done: () => void): void {
    const learner = this.#learner
    this.#learner = undefined
    this.isSettling = true
    if (this.#isServing) this.#parts.ports.host.termEnded('the shadow has left its leader')
    this.#isServing = false
    const settle = (): void =>
      this.#parts.logSync.flush(() => {
        this.isSettling = false
        done()
      })
    if (learner === undefined) settle()
    else learner.end(settle)
  }

  turnEnded(): void {
    this.#learner?.turnEnded()
    this.#parts.window.turnEnded(false)
  }

  status(): EngineStatus {
    return {
      name: this.name,
      state: this.state,
      epoch: this.#parts.ports.ledger.currentEpoch,
      leaderId: this.#learner?.peerId,
      clusterId: undefined,
      learners: [],
      lastContactMsByServerId: new Map(),
      pendingSyncCount: 0,
      observerMasterId: this.#learner?.peerId,
    }
  }
}

function portsOf(ports: EnginePorts): ZabPorts {
  let acceptedEpoch = 0
  const writeEpoch: ZabLedger['writeEpoch'] = (name, epoch, done) => {
    acceptedEpoch = epoch
    ports.hardState.writeEpoch(name, epoch, done)
  }
  const dial: ZabPorts['dial'] = (serverId, listener) => {
    acceptedEpoch = 0
    return ports.dial('quorum', serverId, listener, [])
  }
  return {
    ...ports,
    ledger: Object.defineProperties(ledgerOf(ports), {
      acceptedEpoch: { get: () => acceptedEpoch },
      writeEpoch: { value: writeEpoch },
      // A shadow's data is only a copy, so any leader may replace it.
      lineage: { value: undefined },
    }),
    election: { send() {}, connectAll() {}, restart() {}, hasDelivered: false },
    dial,
    dialMaster: dial,
  }
}
