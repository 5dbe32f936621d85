/** A client whose `world.clock` follows fake timers, although its session runs in real time (ADR 0089). */
import { type ClientCodec, type Clock, type World, ZooKeeper } from '@quorate/client/core'

export function testClient<C extends ClientCodec>(
  ...args: ConstructorParameters<typeof ZooKeeper<C>>
): ZooKeeper<C> {
  const client = new ZooKeeper<C>(...args)
  const { world } = client
  const { clock } = world
  if (clock.forOptions === undefined) return client
  const forTest: World = { ...world, clock: eitherClock(clock, clock.forOptions) }
  return Object.defineProperty(client, 'world', { value: forTest, configurable: true })
}

/** An alarm goes off when the test advances fake timers or real time passes, whichever comes first. */
function eitherClock(real: Clock, faked: Clock): Clock {
  return {
    ...real,
    nowMs: () => faked.nowMs(),
    wakeAfter(delayMs, wake) {
      const cancel = (): void => {
        for (const alarm of alarms) alarm.cancel()
      }
      const alarms = [real, faked].map((clock) =>
        clock.wakeAfter(delayMs, () => {
          cancel()
          wake()
        }),
      )
      return { cancel }
    },
  }
}
