/**
 * Watches the connections between servers, where a preamble names the group. It counts messages, knows which connection carries each
 * replica's transactions, and passes the bytes after the handshake to the group's own tap.
 */
import { decodePreamble } from '@quorate/partition/hosting/links/preamble'
import type { GroupId } from '@quorate/partition/model/records'
import type { Endpoint, WireTap } from '../../network/endpoint.ts'
import type { PeerMessageTap } from '../../network/peer-message-tap.ts'

export class PeerTraffic implements WireTap {
  /** By the name of the sending server. */
  readonly messageCounts: Map<string, number> = new Map()
  readonly #leaderLinks = new Map<string, Endpoint>()
  readonly #routeBySender = new WeakMap<Endpoint, { group: GroupId; kind: string }>()
  readonly #tapOf: (group: GroupId) => PeerMessageTap | undefined

  constructor(tapOf: (group: GroupId) => PeerMessageTap | undefined) {
    this.#tapOf = tapOf
  }

  /** The learner's end of its latest connection to a leader of the group. */
  leaderLinkOf(serverId: number, group: GroupId): Endpoint | undefined {
    return this.#leaderLinks.get(`${serverId}/${group}`)
  }

  sent(sender: Endpoint, bytes: Uint8Array): void {
    if (sender.port === 'client') return
    const { name } = sender.host
    this.messageCounts.set(name, (this.messageCounts.get(name) ?? 0) + 1)
    if (sender.port === 'election') return this.#tapOf(0)?.sent(sender, bytes)
    const route = this.#routeBySender.get(sender)
    if (route !== undefined) return this.#tapOf(route.group)?.sent(sender, bytes, route.kind)
    // The first message is the preamble in one direction, and its answer in the other.
    const preamble = sender.isDialler
      ? decodePreamble(bytes)
      : sender.peer && this.#routeBySender.get(sender.peer)
    if (typeof preamble !== 'object') return
    this.#routeBySender.set(sender, preamble)
    if (sender.isDialler && 'serverId' in preamble && preamble.kind === 'quorum')
      this.#leaderLinks.set(`${preamble.serverId}/${preamble.group}`, sender)
  }
}
