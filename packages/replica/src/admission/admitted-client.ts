/** What admission knows about one client connection. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type Identity, loginNames } from '@quorate/tree/acl/identity'
import type { Principal } from '../access/access-policy.ts'
import type { HeldWatches } from '../watches/held-watches.ts'
import type { AdmittedConnection, ClientDescription } from './client-description.ts'
import type { EnforcedLimit } from './enforced-limit.ts'
import type { Share } from './fair-queue.ts'
import type { WriteShare } from './write-window.ts'

export type Wait =
  | 'none'
  /** For its share of the event loop or of the log. */
  | 'share'
  /** Until the server has fewer requests in flight. */
  | 'room'
  /** Until it has fewer than `outstandingMax` requests in flight itself. */
  | 'replies'
  /** The same, because a limit can judge its request only then. */
  | 'limit'
  /** Until `startAtMs`, for a rate limit. */
  | 'rate'
  /** Until the stores have caught up, or until `heavyUntilMs`. */
  | 'store'

export const noLimits: readonly EnforcedLimit[] = []

export class AdmittedClient {
  readonly peer: AdmittedConnection
  readonly host: ClientDescription
  readonly ordinal: number
  readonly readShare: Share
  readonly heavyShare: Share
  readonly writeShare: WriteShare
  /** Lets the host offer the waiting request again. */
  readonly wake: () => void
  wait: Wait = 'none'
  outstandingMax = 0
  isClosed = false
  /** Whether one of its requests has been offered in the current event, so that the time and the limits are known. Its backend resets it. */
  isInRun = false
  name: string | undefined
  /** Whether it has sent a request that is subject to limits. */
  hasWorked = false
  /** The error for its last refused request. */
  refusal: ErrorCode = ErrorCode.QuotaExceeded
  /** What its unanswered reads have been charged for their replies. */
  prepaidCost = 0
  /** The nodes that have been visited for its current reply. Its backend adds to it. */
  visitCount = 0
  /** Until when it writes too much for a store that is behind, and whether that includes its next request. */
  heavyUntilMs: number = -Infinity
  isWriteCharged = false

  // The grants.

  principal: Principal | undefined
  held: HeldWatches | undefined
  /** Whether its session began on an earlier connection. */
  isResumed = false
  /** It has restored its watches, and may send its credentials until then. */
  loginDueAtMs: number | undefined
  /** Whether its last request lacked a grant when the limits judged it. */
  isForeign = false

  // The limits.

  /** Those that name its identity or address, or undefined if it is exempt. */
  ownLimits: readonly EnforcedLimit[] | undefined = noLimits
  /** What `ownLimits` was derived from. */
  matchedIdentities: readonly Identity[] | undefined
  matchedLimits: readonly EnforcedLimit[] | undefined
  /** Those that matched its last request. They are charged for the replies. */
  lastLimits: readonly EnforcedLimit[] = noLimits
  /** Defined from the moment that the limits have passed the next request until it is admitted. */
  reservation: Reservation | undefined
  /** When its last wait for a limit ended. The latency of the requests that had arrived by then counts from there. */
  limitedUntilMs: number = -Infinity
  exceeded: { readonly name: string; readonly atMs: number } | undefined

  // The samples to which its traffic is added.

  smallSample: Sample | undefined
  largeSample: Sample | undefined
  eventSample: Sample | undefined

  constructor(host: ClientDescription, ordinal: number, resume: () => void) {
    const wake = (): void => {
      this.wait = 'none'
      resume()
    }
    this.peer = host.connection
    this.host = host
    this.ordinal = ordinal
    this.wake = wake
    this.heavyShare = { tag: 0, wake }
    this.readShare = { tag: 0, wake }
    this.writeShare = {
      tag: 0,
      wake,
      window: undefined,
      generation: 0,
      count: 0,
      load: 0,
      forgottenCount: 0,
    }
  }

  /** As limits name them. */
  get identityNames(): string[] {
    return loginNames(this.peer.identities)
  }
}

/** A request's place in the rate limits. */
export interface Reservation {
  readonly startAtMs: number
  /** The limits that have been charged for it, and its size. */
  readonly limits: readonly EnforcedLimit[]
  readonly bytes: number
  readonly isRefused: boolean
}

/** Some of a client's messages in one second, attributed to one path. */
export interface Sample {
  readonly client: AdmittedClient
  readonly path: string | undefined
  readonly second: Second
  /** How many more messages it takes. */
  left: number
  requests: number
  bytes: number
  events: number
  cost: number
  connects: number
}

export interface LimitCounts {
  matched: number
  delayed: number
  refused: number
}

export interface Second {
  readonly startMs: number
  readonly samples: Sample[]
  readonly countsByLimit: Map<EnforcedLimit, LimitCounts>
  /** The messages that its samples of each kind were begun for. */
  readonly messageCounts: { small: number; large: number; event: number }
}
