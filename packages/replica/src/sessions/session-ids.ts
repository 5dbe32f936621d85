/**
 * Ids for new sessions: one byte for the server, 40 bits of its start time, then a counter. A server uses one object for the life of its
 * process, so that it never issues an id twice.
 *
 * 1. No id starts with 0xff, which marks TTL nodes and other extended types.
 * 2. No id is 0 or the owner that marks containers. The counter never carries into the server's byte.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { firstSessionId, type SessionId, sessionIdHigh } from '@quorate/protocol/txn/zxid'

/** The first byte of the ids of a server whose own id ends in 0xff. It is below 0x80, which 3.5.3 uses for TTL nodes. */
const substitutePrefix = 0x7f
/** Flipping this bit shifts the start time in server 255's session ids by 17 years, so that they cannot collide with server 127's. */
const substituteTimeBit = 1n << 55n
const counterMask = (1n << 56n) - 1n

export class SessionIds {
  #next: SessionId

  constructor(options: { readonly serverId: number; readonly wallMs: number }) {
    const { serverId, wallMs } = options
    // Compatibility: session ids of server 255 start with 0x7f. In Apache ZooKeeper they start with 0xff, and that server does not
    // start with extendedTypesEnabled.
    this.#next =
      serverId % 256 === 0xff
        ? ((firstSessionId(substitutePrefix, wallMs) ^ substituteTimeBit) as SessionId)
        : firstSessionId(serverId, wallMs)
  }

  /** An id that no session has. After the clock was set back, the first ids may belong to live sessions. */
  next(isTaken: (id: SessionId) => boolean): SessionId {
    let id = this.#next
    while ((id & counterMask) === 0n || isTaken(id)) id = following(id)
    assertInvariant(id >> 56n !== 0xffn, 'no session id starts with 0xff', id)
    this.#next = following(id)
    return id
  }

  /** Whether a session id with this upper half comes from this server. */
  isOwn(idHigh: number): boolean {
    const shift = idHigh >>> 24 === substitutePrefix ? 23 : 24
    return idHigh >>> shift === sessionIdHigh(this.#next) >>> shift
  }
}

function following(id: SessionId): SessionId {
  return ((id & ~counterMask) | ((id + 1n) & counterMask)) as SessionId
}
