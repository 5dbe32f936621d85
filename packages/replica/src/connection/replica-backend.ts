/** Makes a replica's client service the backend of a front end. */
import type { Tree } from '@quorate/tree/tree'
import type { Logins } from '../access/logins.ts'
import type { StoredLimits } from '../admission/stored-limits.ts'
import type { Backend } from '../front/front-end.ts'
import type { ConnectionHold } from '../hold/connection-hold.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { ReadEstimates } from '../requests/read-estimates.ts'
import type { RequestRouter } from '../requests/request-router.ts'
import type { Authority, AuthorityHost } from '../roles/authority.ts'
import type { ClientConnection } from './client-connection.ts'
import type { ClientInput } from './client-input.ts'
import type { ReplyOrder } from './reply-order.ts'

interface Service extends Pick<
  AuthorityHost,
  'nowMs' | 'wallMs' | 'drop' | 'report' | 'requestTurnEnd'
> {
  readonly tree: Tree
  readonly authority: Authority
  readonly storedLimits: StoredLimits | undefined
  readonly logins: Logins
  readonly hold: ConnectionHold
  readonly input: ClientInput
  readonly router: RequestRouter
  readonly order: ReplyOrder
  backlogEnded(connection: ClientConnection): void
}

/** @param after advances the service's clock, and outlasts terms */
export function backendOf(
  service: Service,
  options: ReplicaOptions,
  after: (delayMs: number, run: () => void) => void,
): Backend<ClientConnection> {
  const { watches } = service.tree
  const estimates = new ReadEstimates(service.tree)
  // The session of a held connection still belongs to the tracker of an earlier term.
  const touch = ({ session, flow }: ClientConnection): void => {
    if (!flow.isHeld) service.authority.touch(session!)
  }
  return {
    clock: service,
    tree: service.tree,
    after,
    requestTurnEnd: () => service.requestTurnEnd(),
    report: (report) => service.report(report),
    storedLimits: options.group === undefined ? () => service.storedLimits!.value : undefined,
    accessPolicy: options.group === undefined ? () => service.logins.policy : undefined,
    sendEvent: (connection, type, path) =>
      connection.sendEvent({ type, zxid: -1 }, path, 0, path.length),
    costOf: (bytes, start, end) => estimates.costOf(bytes, start, end),
    isFull: fullnessOf(options, service),
    watchCountOf: (connection) => watches.watchCountOf(connection),
    *watchedPathsOf(connection) {
      for (const [bytes] of watches.watchesOf(connection))
        yield { bytes, start: 0, end: bytes.length }
    },
    resume: (connection) => service.input.continueReading(connection),
    backlogBegan() {},
    backlogEnded: (connection) => service.backlogEnded(connection),
    backlogShrank: touch,
    holdOverflowed: (connection) => service.hold.release(connection, 'output'),
    drop: (connection, code, reason) => service.drop(connection, code, reason),
    touch(connection) {
      touch(connection)
      return service.authority.confirmsTouches && !connection.session!.isLocal
    },
    isInTerm: ({ flow }) => !flow.isHeld,
    // The answer arrives during an event of the engine, in which no input may be processed.
    confirmTouches: (confirmed) =>
      service.authority.confirmTouches!((graceMs) => after(0, () => confirmed(graceMs))),
  }
}

/**
 * Compatibility: Apache ZooKeeper also stalls a connection's first request while request_throttle_max_requests are in flight. In Quorate
 * each connection may have one request in flight, and reads that need not wait are answered.
 *
 * @returns a test of whether the requests in flight exceed the configured bounds
 */
function fullnessOf(options: ReplicaOptions, service: Service): () => boolean {
  const { globalOutstandingLimit, requestThrottleMaxRequests, outstandingBytesMax } = options
  // Apache ZooKeeper's request throttler waits when its limit is reached, but its connection layer only when its limit is exceeded.
  const countMax =
    requestThrottleMaxRequests > 0
      ? Math.min(globalOutstandingLimit, requestThrottleMaxRequests - 1)
      : globalOutstandingLimit
  return () => {
    const { router, order } = service
    const { inFlightCount, inFlightBytes } = service.authority
    return (
      inFlightCount + router.deferredCount + order.heldCount > countMax ||
      inFlightBytes + router.deferredBytes + order.heldBytes > outstandingBytesMax
    )
  }
}
