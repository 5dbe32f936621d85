/** The events of a client, and the check of a listener's arguments. */
import { quotedName, warnOnce } from './arguments/option-check.ts'
import { kindOf } from './codecs/value-kind.ts'
import type { SessionRenewal } from './session/renewal.ts'
import type { StateChange } from './session/session-state.ts'
import type { Change } from './watches/change.ts'
import type { World } from './world.ts'
import { ZooKeeperError } from './zookeeper-error.ts'

/** The events of `ZooKeeper.on` and their payloads. */
export interface ZooKeeperEvents {
  /** A watch that was set through this client or view fired. */
  readonly change: Change
  /** The state of the session changed. */
  readonly state: StateChange
  /** A new session has replaced an expired one, and `onExpired` has finished. */
  readonly renewed: SessionRenewal
  /**
   * The client reached no server in its first 2 seconds (`ConnectionLoss`), or cannot log in again (`AuthFailed`, `ThrottledOp`). Each
   * problem is emitted once, and the client keeps trying. On Node.js the event becomes a process warning if it has no listener.
   */
  readonly unreachable: ZooKeeperError
}

/** An object, so that the compiler requires every event. */
const eventNames: readonly unknown[] = Object.keys({
  change: true,
  state: true,
  renewed: true,
  unreachable: true,
} satisfies Record<keyof ZooKeeperEvents, true>)

/** Other clients emit an event for each state. */
const stateLike = /connect|expire|close|auth/i

/** Warns of an unknown event. @throws ZooKeeperError BadArguments if the listener is not a function */
export function checkListener(event: unknown, listener: unknown, world: World): void {
  if (typeof listener !== 'function')
    throw new ZooKeeperError('BadArguments', {
      message: `The listener for ${quotedName(event)} must be a function, but is ${kindOf(listener)}.`,
    })
  if (eventNames.includes(event)) return
  warnOnce(world, `The event ${quotedName(event)} is unknown`, () =>
    stateLike.test(String(event))
      ? `Use "state", as in zk.on('state', ({ state }) => …).`
      : `The events are ${eventNames.join(', ')}.`,
  )
}
