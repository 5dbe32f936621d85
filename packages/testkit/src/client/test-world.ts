/**
 * The `World` of one test client. It wraps its server's world, and adds network faults and the ability to pause the client.
 *
 * 1. A paused client receives no data, timer or deferred callback. They are delivered in order when it resumes. As for a stopped
 *    process, its clock keeps running.
 */
import { nodeWorld, realTimeWorld } from '@quorate/client/node/node-world'
import { wakeAfterConflict } from '@quorate/client/calls/call-budget'
import {
  type Alarm,
  type Clock,
  type Link,
  type LinkListener,
  type Transport,
  type World,
  ZooKeeperError,
} from '@quorate/client/core'
import { CuttableTransport } from './cuttable-transport.ts'

/** For servers with real sockets. Fake timers drive the durations that a test passes as options, but not the session. */
export const socketWorld: World = {
  ...realTimeWorld,
  clock: { ...realTimeWorld.clock, forOptions: nodeWorld.clock },
}

/** A test causes connection failures on purpose, so only the caller's mistakes are reported. */
function warnOfMistakes(error: Error): void {
  if (error instanceof ZooKeeperError && error.code === 'BadArguments') nodeWorld.warn?.(error)
}

export class TestWorld implements World {
  readonly transport: Transport
  readonly clock: Clock
  readonly random: World['random']
  readonly bindContext: NonNullable<World['bindContext']> = nodeWorld.bindContext!
  readonly warn: NonNullable<World['warn']> = warnOfMistakes
  readonly network: CuttableTransport
  #held: (() => void)[] | undefined

  constructor({ transport, clock, random }: World) {
    this.network = new CuttableTransport(transport)
    this.transport = { dial: (address, listener) => this.#dial(address, listener) }
    this.random = random
    this.clock = this.#pausable(clock)
  }

  #pausable(clock: Clock): Clock {
    return {
      ...(clock.forOptions && { forOptions: this.#pausable(clock.forOptions) }),
      nowMs: () => clock.nowMs(),
      wakeAfter: (delayMs, wake) =>
        this.#pausableAlarm((due) => clock.wakeAfter(delayMs, due), wake),
      wakeAfterConflict: (delayMs, wake) =>
        this.#pausableAlarm((due) => wakeAfterConflict(clock, delayMs, due), wake),
      afterTurn: (run) => clock.afterTurn(() => this.#enter(run)),
    }
  }

  #pausableAlarm(start: (due: () => void) => Alarm, wake: () => void): Alarm {
    let isCancelled = false
    const alarm = start(() =>
      this.#enter(() => {
        if (!isCancelled) wake()
      }),
    )
    return {
      cancel() {
        isCancelled = true
        alarm.cancel()
      },
    }
  }

  pause(): void {
    this.#held ??= []
  }

  resume(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const event of held) this.#enter(event)
  }

  #dial(address: Parameters<Transport['dial']>[0], listener: LinkListener): Link {
    let isClosed = false
    const enter = (event: () => void): void =>
      this.#enter(() => {
        if (!isClosed) event()
      })
    const link = this.network.dial(address, {
      opened: () => enter(() => listener.opened()),
      received: (bytes) => enter(() => listener.received(bytes)),
      closed: (cause) => enter(() => listener.closed(cause)),
    })
    return {
      send: (bytes) => link.send(bytes),
      close() {
        isClosed = true
        link.close()
      },
    }
  }

  #enter(event: () => void): void {
    if (this.#held === undefined) event()
    else this.#held.push(event)
  }
}
