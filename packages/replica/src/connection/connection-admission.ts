/** Describes a replica and its client connections to admission. */
import type { WatchTable } from '@quorate/tree'
import { Admission, type AdmissionPorts } from '../admission/admission.ts'
import type { ClientDescription } from '../admission/client-description.ts'
import { heartbeatFrame } from '../admission/heartbeat.ts'
import type { Frame } from '../front/request-view.ts'
import type { StoredLimits } from '../admission/stored-limits.ts'
import type { AdmissionCounters } from '../admission/traffic-report.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { ClientConnection } from './client-connection.ts'

/** The sources of the in-flight counts: writes, requests deferred after them, and replies that wait for earlier ones. */
interface InFlightSources {
  readonly host: AdmissionPorts['clock'] & {
    readonly storedLimits: StoredLimits | undefined
    readonly authority: { readonly inFlightCount: number; readonly inFlightBytes: number }
  }
  readonly router: { readonly deferredCount: number; readonly deferredBytes: number }
  readonly order: { readonly heldCount: number; readonly heldBytes: number }
}

export function admissionOf(
  sources: InFlightSources,
  options: ReplicaOptions,
  ports: Pick<AdmissionPorts, 'requestTurnEnd' | 'report'> & Partial<Pick<AdmissionPorts, 'after'>>,
  counters: AdmissionCounters,
): Admission {
  const { host } = sources
  return new Admission({
    clock: host,
    platform: options.platform,
    counters,
    storedLimits: options.group === undefined ? () => host.storedLimits!.value : undefined,
    isFull: fullnessOf(options, sources),
    requestTurnEnd: () => ports.requestTurnEnd(),
    after: (delayMs, run) => ports.after?.(delayMs, run),
    report: (report) => ports.report(report),
  })
}

/**
 * Compatibility: Apache ZooKeeper also stalls a connection's first request while request_throttle_max_requests are in flight. In Quorate
 * each connection may have one request in flight, and reads that need not wait are answered.
 *
 * @returns a test of whether the requests in flight exceed the configured bounds
 */
function fullnessOf(
  options: ReplicaOptions,
  { host, router, order }: InFlightSources,
): () => boolean {
  const { globalOutstandingLimit, requestThrottleMaxRequests, outstandingBytesMax } = options
  // Apache ZooKeeper's request throttler waits when its limit is reached, but its connection layer only when its limit is exceeded.
  const countMax =
    requestThrottleMaxRequests > 0
      ? Math.min(globalOutstandingLimit, requestThrottleMaxRequests - 1)
      : globalOutstandingLimit
  return () => {
    const { inFlightCount, inFlightBytes } = host.authority
    return (
      inFlightCount + router.deferredCount + order.heldCount > countMax ||
      inFlightBytes + router.deferredBytes + order.heldBytes > outstandingBytesMax
    )
  }
}

export function descriptionOf(
  connection: ClientConnection,
  watches: WatchTable,
): ClientDescription {
  return {
    connection,
    watchCountMax: () => watches.watchCountOf(connection),
    *watchedPaths(): Iterable<Frame> {
      for (const [bytes] of watches.watchesOf(connection))
        yield { bytes, start: 0, end: bytes.length }
    },
    sendHeartbeat: () =>
      connection.sendFrame(heartbeatFrame(connection.capabilities !== undefined)),
  }
}
