/**
 * The events that a connection may not see, kept for a short time after it has restored its watches. A client that sends its credentials
 * after setWatches receives them when it authenticates.
 *
 * 1. An event is released only to an identity that could read the node when the event was withheld.
 * 2. Events beyond {@link withheldBytesMax} or after the deadline are dropped, like any other event that the client may not see.
 */
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import type { Watcher } from '@quorate/tree/watches/watch-table'
import { lacksLoginFor } from '../access/unlisted-nodes.ts'

/** How long after setWatches a client may take to authenticate. */
export const withheldMs = 10_000
export const withheldBytesMax = 1_048_576
/** The memory of an event besides its path. */
const eventBytes = 128

interface WithheldEvent {
  readonly type: EventType
  readonly path: Uint8Array
  readonly acl: readonly Acl[]
}

/** The part of a client connection that receives the events. */
interface Recipient extends Watcher {
  readonly identities: readonly Identity[]
  readonly isClosed: boolean
  sendEvent(
    event: { type: EventType; zxid: number },
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void
}

export class WithheldEvents {
  readonly untilMs: number
  readonly #tree: Tree
  readonly #anySaslUserId: string | undefined
  #events: WithheldEvent[] = []
  #bytes = 0

  constructor(tree: Tree, anySaslUserId: string | undefined, nowMs: number) {
    this.untilMs = nowMs + withheldMs
    this.#tree = tree
    this.#anySaslUserId = anySaslUserId
  }

  /** @param path is copied */
  add(type: EventType, path: Uint8Array, aclId: number): void {
    this.#bytes += eventBytes + path.length
    if (this.#bytes > withheldBytesMax) return
    this.#events.push({ type, path: new Uint8Array(path), acl: this.#tree.aclById(aclId) })
  }

  /** Sends the events that the connection's identities may see now, and removes the one-shot watches that they consume. */
  release(connection: Recipient): void {
    const isAllowedByAcl = new Map<readonly Acl[], boolean>()
    for (const { acl } of this.#events) {
      if (isAllowedByAcl.has(acl)) continue
      const { identities } = connection
      isAllowedByAcl.set(acl, isAllowed(acl, Perms.read, identities, this.#anySaslUserId))
    }
    const isAllowedNow = ({ acl, path }: WithheldEvent): boolean =>
      isAllowedByAcl.get(acl)! && !lacksLoginFor(connection.identities, path, 0, path.length)
    const released = this.#events.filter(isAllowedNow)
    this.#events = this.#events.filter((event) => !isAllowedNow(event))
    const { watches } = this.#tree
    for (const { type, path } of released) {
      if (connection.isClosed) return
      if (type !== EventType.nodeChildrenChanged)
        watches.remove(path, 0, path.length, connection, WatcherType.data)
      if (type === EventType.nodeChildrenChanged || type === EventType.nodeDeleted)
        watches.remove(path, 0, path.length, connection, WatcherType.children)
      connection.sendEvent({ type, zxid: -1 }, path, 0, path.length)
    }
  }
}
