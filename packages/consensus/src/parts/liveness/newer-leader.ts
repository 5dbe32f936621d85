/** Notifies the host when other servers follow a leader that is newer than this server's last one, and this server cannot connect to it. */
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { Appointment, Clock } from '../../engine/peer-link.ts'
import type { ConsensusHost } from '../../engine/terms.ts'

export class NewerLeader {
  readonly #ports: { readonly clock: Clock; readonly host: ConsensusHost }
  readonly #isConnected: () => boolean
  readonly #patienceMs: number
  /** The epoch of this server's last term. Before the first term, no leader is newer. */
  #servedEpoch = Number.POSITIVE_INFINITY
  #timer: Appointment | undefined

  /** @param isConnected whether this server leads, or a leader has accepted its connection */
  constructor(
    options: Pick<EngineOptions, 'tickTimeMs' | 'observerReconnectDelayMs'>,
    ports: { readonly clock: Clock; readonly host: ConsensusHost },
    isConnected: () => boolean,
  ) {
    this.#ports = ports
    this.#isConnected = isConnected
    this.#patienceMs = options.tickTimeMs + options.observerReconnectDelayMs
  }

  termStarted(epoch: number): void {
    this.stop()
    this.#servedEpoch = epoch
  }

  /** Another server says that it follows the leader of this epoch. */
  followed(epoch: number): void {
    if (epoch <= this.#servedEpoch || this.#isConnected()) return
    const { clock, host } = this.#ports
    this.#timer ??= clock.after(this.#patienceMs, () => {
      this.#timer = undefined
      if (!this.#isConnected()) host.leaderUnreachable()
    })
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
