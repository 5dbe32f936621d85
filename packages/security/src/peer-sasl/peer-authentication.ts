/** A handshake that runs on each connection between servers before the engine sees the connection. */
import type { PeerPort } from '@quorate/consensus/engine/engine'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { LogSink } from '@quorate/protocol/log-codes/log-sink'

export interface DialTarget {
  readonly serverId: number
  readonly port: PeerPort
  /** The server's host as the membership spells it. */
  readonly host: string
}

export interface PeerAuthentication {
  /** @param admit hands the link to the engine; called at most once, and never for a refused peer */
  accept(port: PeerPort, link: PeerLink, admit: () => PeerLinkListener): PeerLinkListener
  /**
   * A failed handshake is reported to `listener` as a failed attempt to connect.
   * @param connect opens the connection
   */
  dial(
    target: DialTarget,
    listener: DialListener,
    connect: (listener: DialListener) => Dialling,
  ): Dialling
}

/** What the handshake needs from the running member. */
export interface PeerAuthenticationOptions {
  /** Whether a connection to the election port starts with Zab's initial message, which precedes the handshake. */
  readonly hasElectionHello: boolean
  /** The hosts in the active and the pending configuration. */
  readonly memberHosts: () => readonly string[]
  readonly timeoutMs: number
  /** Delivers an event to the member, unless it has stopped. */
  readonly enter: (event: () => void) => void
  readonly log: LogSink
  readonly loginFailed?: (address: string) => void
}

/** Creates the handshake for one member. The credentials behind it outlive the member. */
export type PeerAuthenticator = (parts: PeerAuthenticationOptions) => PeerAuthentication
