/**
 * A prospective leader replaces its ledger with that of a voter that is ahead of it (ADR 0024).
 *
 *     leader: FETCHLEDGER        learner: SNAP zxid │ snapshot │ NEWLEADER currentEpoch:0, last seen configuration
 *
 * 1. The fetched (currentEpoch, last zxid) is the one that the learner reported, which is greater than this server's.
 * 2. The snapshot is durable first, then the configuration, then currentEpoch, as in any synchronisation.
 * 3. Nothing is acknowledged or committed. The role ends afterwards, and the server votes with its new ledger.
 * 4. A transfer that stalls early is given up as soon as a learner would give up its synchronisation, unless that has not helped.
 */
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { formatZxid, makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { Membership } from '../../quorum/membership.ts'
import { parseMembership } from '../../quorum/parse-membership.ts'
import { LearnedState } from '../learner/learned-state.ts'
import type { LearnerHandler } from '../leader/learner-handler.ts'
import { offersHeartbeats } from '../../parts/liveness/heartbeats.ts'
import { cheapRestartBytesMax, LeaderSilence } from '../../parts/liveness/leader-silence.ts'
import { establishedLimits, type ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import { rivalReason } from '../../parts/peers/rival-gate.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { RoleParts } from '../role-parts.ts'

/** After this many failures, the source may be one that always pauses, so a fetch gets all of initLimit. */
const impatientFetchesMax = 3

/** A voter whose ledger is ahead of the prospective leader's, as its ACKEPOCH reported it. */
export interface LedgerSource {
  readonly handler: LearnerHandler
  readonly currentEpoch: number
  readonly lastZxid: Zxid
}

export interface LedgerFetchParts {
  readonly role: RoleParts
  readonly life: RoleLife
  readonly source: LedgerSource
  /** The transfer has advanced, so the role may last another initLimit. */
  readonly progressed: () => void
  readonly ended: (code: LogCode, reason: string) => void
}

export class LedgerFetch {
  readonly #parts: LedgerFetchParts
  readonly #state: LearnedState
  readonly #silence: LeaderSilence
  #hasSnapshot = false

  constructor(parts: LedgerFetchParts) {
    this.#parts = parts
    const { role, life } = parts
    const { channel } = parts.source.handler
    this.#silence = new LeaderSilence({
      life,
      clock: role.ports.clock,
      options: role.options,
      leader: () =>
        channel.receivedBytes > cheapRestartBytesMax ? 'starting' : 'pinging-steadily',
      receivedBytes: () => channel.receivedBytes,
      isInputPaused: () => channel.isHeld,
      timedOut: (limitMs) => this.#fail(`received nothing from it for ${limitMs} ms`),
    })
    this.#state = new LearnedState(role, {
      busy: (operation, then) => {
        channel.hold()
        life.run(operation, () => {
          parts.progressed()
          then()
          this.#release()
        })
      },
      hold: () => channel.hold(),
      release: () => this.#release(),
      reconnect: () => this.#fail('the snapshot is incomplete'),
      broken: (_code, reason) => this.#fail(reason),
      keepAlive: parts.progressed,
    })
  }

  start(): void {
    const { role, source } = this.#parts
    const { handler, currentEpoch, lastZxid } = source
    const { serverId } = handler
    if (role.rivals.refusesSource(serverId, lastZxid)) return this.#fail(rivalReason)
    role.ports.report({
      level: 'info',
      code: 'HISTORY_FETCHING',
      message: `Fetching the history of server ${serverId} (epoch ${currentEpoch}, zxid 0x${formatZxid(lastZxid)}). It is ahead of this server, and there is no quorum without it.`,
      fields: { serverId, currentEpoch, lastZxid },
    })
    const own = role.ports.ledger
    const lead = currentEpoch - own.currentEpoch || lastZxid - own.lastZxid
    if (isSimulated()) assertInvariant(lead > 0, 'only a later history is fetched')
    assertInvariant(handler.fetch === undefined, 'a history is fetched once')
    handler.fetch = this
    handler.channel.limit(establishedLimits)
    handler.channel.send(PacketType.fetchLedger, -1)
    this.#parts.progressed()
    const isSteady = handler.hasHeartbeats && offersHeartbeats(role.options)
    if (isSteady && role.failedFetchCount < impatientFetchesMax) this.#silence.start()
  }

  packetReceived({ type, zxid, bytes, start, end }: ReceivedPacket): void {
    const { handler, currentEpoch, lastZxid } = this.#parts.source
    this.#parts.progressed()
    if (type === PacketType.ping) return
    if (!this.#hasSnapshot && type === PacketType.snap && zxid === lastZxid) {
      this.#hasSnapshot = true
      this.#state.begin(zxid)
      return handler.channel.beginRaw()
    }
    const isLast = type === PacketType.newLeader && zxid === makeZxid(currentEpoch, 0) && start >= 0
    if (this.#hasSnapshot && isLast) return this.#finish(utf8Decode(bytes, start, end))
    this.#fail(`it sent an unexpected packet (type ${type}, zxid 0x${formatZxid(zxid)})`)
  }

  rawReceived(bytes: Uint8Array, start: number, end: number): number {
    this.#parts.progressed()
    return this.#state.take(bytes, start, end)
  }

  /** The connection has ended. A partial snapshot is discarded, and the ledger on disk stays as it was. */
  disconnected(reason: string): void {
    this.#state.abort()
    this.#fail(reason)
  }

  #release(): void {
    this.#silence.restart()
    this.#parts.source.handler.channel.release()
  }

  #finish(membershipText: string): void {
    const { role, life, source, ended } = this.#parts
    if (role.options.reconfigEnabled && !this.#adoptLastSeen(membershipText)) return
    source.handler.channel.hold()
    life.run(
      (done) => role.ports.ledger.writeEpoch('currentEpoch', source.currentEpoch, done),
      () => ended('HISTORY_FETCHED', `fetched the history of server ${source.handler.serverId}`),
    )
  }

  /** The pending configuration belongs to the ledger, so it is replaced with it. @returns false if the text is invalid */
  #adoptLastSeen(text: string): boolean {
    let lastSeen: Membership
    try {
      lastSeen = parseMembership(text)
    } catch (error) {
      this.#fail(`its configuration is invalid: ${(error as Error).message}`)
      return false
    }
    const { memberships } = this.#parts.role.ports
    const { committed } = memberships
    memberships.setLastSeen(lastSeen.version > committed.version ? lastSeen : committed)
    return true
  }

  #fail(reason: string): void {
    const { source, ended } = this.#parts
    const { serverId } = source.handler
    ended('HISTORY_FETCH_FAILED', `cannot fetch the history of server ${serverId}: ${reason}`)
  }
}
