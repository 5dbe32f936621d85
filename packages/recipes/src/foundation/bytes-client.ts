/**
 * The view of a client that recipes use. Its values are bytes, whatever codec the application chose, because a recipe's nodes must be
 * readable by other recipes, including those of Curator and kazoo.
 */
import type { ZooKeeper } from '@quorate/client/core'
import { callerOf } from '@quorate/client/calls/caller'

/** A `ZooKeeper` client with any codec. */
export type AnyZooKeeper = Pick<ZooKeeper, 'chroot'>

export type BytesClient = ZooKeeper<'bytes'>

const clientsByOrigin = new WeakMap<AnyZooKeeper, BytesClient>()

/** Returns a view with the same session and root. Each client has one such view. */
export function bytesClient(zk: AnyZooKeeper): BytesClient {
  let client = clientsByOrigin.get(zk)
  if (client === undefined) {
    client = zk.chroot('/', { codec: 'bytes' })
    // The test kit shows applications a clock that follows fake timers. Recipes need the clock of the session.
    // An application's wrapper around a client has no caller.
    const caller = callerOf(client)
    if (caller !== undefined) {
      caller.isApplications = false
      Object.defineProperty(client, 'world', { value: caller.shared.world, configurable: true })
    }
    clientsByOrigin.set(zk, client)
  }
  return client
}
