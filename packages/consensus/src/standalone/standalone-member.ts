/** The standalone engine as an {@link Engine}. It leads from `start` to `stop`, and has no peers. */
import { epochOf } from '@quorate/protocol/txn/zxid'
import type { Engine, EngineState, EngineStatus } from '../engine/engine.ts'
import type { StandalonePorts } from '../engine/engine-ports.ts'
import type { LeaderHost } from '../engine/terms.ts'
import { StandaloneEngine } from './standalone.ts'
import { VotelessEngine } from '../parts/voteless-engine.ts'

export class StandaloneMember extends VotelessEngine implements Engine {
  readonly name = 'standalone'
  readonly isSettling = false
  state: EngineState = 'looking'
  readonly #ports: StandalonePorts
  readonly #term: StandaloneEngine
  #host: LeaderHost | undefined

  constructor(ports: StandalonePorts) {
    super()
    this.#ports = ports
    const { log } = ports
    this.#term = new StandaloneEngine(log.lastZxid, {
      append: (proposal) => log.append(proposal),
      sync: (upTo) =>
        log.sync(() => {
          if (this.state === 'leading') this.#term.synced(upTo)
        }),
      deliver: (proposal) => this.#host?.deliver(proposal),
    })
  }

  start(): void {
    this.state = 'leading'
    this.#host = this.#ports.host.leadingStarted(this.#term)
  }

  /** Starts no further fsync: the owner of the log makes the rest durable when it closes it. */
  stop(done: () => void): void {
    const wasLeading = this.state === 'leading'
    this.state = 'looking'
    this.#host = undefined
    if (wasLeading) this.#ports.host.termEnded('the server is shutting down')
    done()
  }

  turnEnded(): void {
    if (this.state === 'leading') this.#term.turnEnded()
  }

  status(): EngineStatus {
    return {
      name: this.name,
      state: this.state,
      epoch: epochOf(this.#term.lastZxid),
      leaderId: undefined,
      clusterId: undefined,
      learners: [],
      lastContactMsByServerId: new Map(),
      pendingSyncCount: 0,
      observerMasterId: undefined,
    }
  }
}
