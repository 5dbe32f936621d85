/**
 * Keeps the server list in sync with `/zookeeper/config`, which it reads on each connection and after each change. The list stays unchanged
 * if the client may not read that node, or if the configuration has no client ports.
 */
import { WatcherType } from '@quorate/protocol/client/watch-event'
import { asOwn } from '../calls/call.ts'
import * as operations from '../calls/operations.ts'
import { configPath, membershipOf } from '../nodes/membership-calls.ts'
import { memberAddresses } from './ensemble-config.ts'
import type { SharedSession, Watcher, WatchingView } from '../session/shared-session.ts'

/** Runs until the session ends. */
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
      // A lagging server may return an older version.
      if (version <= this.#version) return
      this.#version = version
      const servers = memberAddresses(config)
      // The session may have been replaced during the read, so use the current one.
      const { session: present } = this.#shared
      const { server } = present
      if (servers.length > 0 && this.#shared.servers.update(servers, server))
        present.move({ isFinal: !this.#shared.servers.has(server!) })
    } catch {
      // The session has ended, or the node may not be read. Keep the list; the next connection tries again.
    }
  }
}
