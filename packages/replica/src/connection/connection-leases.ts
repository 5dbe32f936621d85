/** Connects `SessionLeases` to a replica's client service. */
import type { ReplicaOptions } from '../replica-options.ts'
import type { Authority, AuthorityHost } from '../roles/authority.ts'
import { SessionLeases } from '../sessions/session-leases.ts'
import type { ClientConnection } from './client-connection.ts'

interface LeaseHost extends Pick<AuthorityHost, 'nowMs' | 'drop' | 'isInputPaused'> {
  readonly authority: Authority
  drained(connection: ClientConnection): void
}

/** @param after advances the host's clock, and outlasts terms */
export function leasesOf(
  host: LeaseHost,
  { queuedReplyBytesMax }: ReplicaOptions,
  after: (delayMs: number, run: () => void) => void,
): SessionLeases<ClientConnection> {
  return new SessionLeases({
    clock: host,
    queuedReplyBytesMax,
    after,
    touch({ session, flow }) {
      if (!flow.isHeld) host.authority.touch(session!)
      return host.authority.confirmsTouches === true && !session!.isLocal
    },
    isInTerm: ({ flow }) => !flow.isHeld,
    // The answer arrives during an event of the engine, in which no input may be processed.
    confirmTouches: (confirmed) =>
      host.authority.confirmTouches!((graceMs) => after(0, () => confirmed(graceMs))),
    isInputPaused: ({ session }) => host.isInputPaused(session!),
    drained: (connection) => host.drained(connection),
    drop: (connection, code, reason) => host.drop(connection, code, reason),
  })
}
