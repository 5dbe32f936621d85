/** What admission needs from the replica or the gateway that serves a client. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { ClientLink } from '../driver-port.ts'
import type { ReplyAccount } from '../front/reply-account.ts'
import type { Frame } from '../front/request-view.ts'

export interface AdmittedConnection {
  readonly link: Pick<ClientLink, 'remoteAddress' | 'remotePort' | 'isAgent'>
  readonly sessionId: SessionId
  readonly sessionTimeoutMs: number
  readonly identities: readonly Identity[]
  /** The requests that were admitted and are not answered yet. */
  readonly outstandingCount: number
  readonly replyAccount: ReplyAccount
  /** Whether the client has read Keeper's flags. Default false. */
  readonly isKeeperClient?: boolean
  /** Shows the client that the server is alive, although its pings are not answered yet. */
  sendHeartbeat(): void
}

export interface ClientDescription {
  readonly connection: AdmittedConnection
  /** May count a watch twice. */
  watchCountMax(): number
  /** The path of each watch. */
  watchedPaths(): Iterable<Frame>
}

/** A client, as a limit sees it. */
export interface DescribedClient {
  readonly peer: AdmittedConnection
  readonly host: ClientDescription
  /** As limits name them. */
  readonly identityNames: readonly string[]
}
