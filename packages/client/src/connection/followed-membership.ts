/**
 * Keeps the list of servers as `/zookeeper/config` has it: reads it on each connection and at each change. A client that
 * may not read it, and one of an ensemble whose configuration names no client ports, stays with the list that it has.
 */
import { WatcherType } from '@quorate/protocol'
import { asOwn } from '../calls/call.ts'
import * as operations from '../calls/operations.ts'
import { configPath, membershipOf } from '../nodes/membership-calls.ts'
import { memberAddresses } from './member-addresses.ts'
import type { SharedSession, Watcher, WatchingView } from '../session/shared-session.ts'

/** Goes on until the session ends. */
export function followMembership(shared: SharedSession): void {
  const followed = new FollowedMembership(shared)
  shared.events.on('state', ({ state }) => {
    if (state === 'connected') followed.changed()
  })
}

class FollowedMembership implements WatchingView {
  readonly #shared: SharedSession
  readonly #watcher: Watcher = { view: this, listener: () => {} }
  #version = -1

  constructor(shared: SharedSession) {
    this.#shared = shared
  }

  changed(): void {
    void this.#read()
  }

  async #read(): Promise<void> {
    const { session, watches } = this.#shared
    const read = operations.getData(configPath, true, {
      answered: (err) => {
        if (err === 0) watches.add('data', configPath.server, this.#watcher)
      },
      watch: { action: 'set', type: WatcherType.data, path: configPath.server },
      ended: watches.expect(WatcherType.data, configPath.server),
    })
    try {
      const { config, version } = await session.submit(asOwn(membershipOf(read)))
      // A server that is behind tells an older one, which is of no interest.
      if (version <= this.#version) return
      this.#version = version
      const servers = memberAddresses(config)
      // A session that was lost meanwhile is not the one that has a server.
      const { session: present } = this.#shared
      if (servers.length > 0 && this.#shared.servers.update(servers, present.server)) present.move()
    } catch {
      // The session is over, or the node may not be read: the list stays as it is. The next connection asks again.
    }
  }
}
