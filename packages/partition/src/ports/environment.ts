/** Time and logging, from the server or the simulator. */
import type { Clock } from '@quorate/consensus/engine/peer-link'
import type { ReplicaReport } from '@quorate/replica/driver-port'

export interface Environment {
  readonly serverId: number
  readonly clock: Clock
  /** Milliseconds since 1970. */
  wallMs(): number
  /** Calls `run` once, after the input of this event-loop iteration has been handled. */
  defer(run: () => void): void
  /** A number in [0, 1). */
  random(): number
  report(report: ReplicaReport): void
}
