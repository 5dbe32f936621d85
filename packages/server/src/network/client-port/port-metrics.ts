/** The metrics of the client port. */
import { counter, gauge, metricSet, type MetricSet } from '@quorate/replica/monitoring/metric-set'
import type { ClientPort, ServedConnection } from './client-port.ts'
import type { ConnectionShedding } from './connection-shedding.ts'

export const portMetrics: MetricSet<ClientPort<ServedConnection>> = metricSet([
  counter('bytes_received_count', 'Bytes received from clients.', (port) => port.receivedBytes),
  counter(
    'connection_rejected',
    'Connections refused by a limit or by the connection throttle.',
    (port) => port.rejectedCount,
  ),
  counter(
    'connection_request_count',
    'Requests to open or resume a session that the connection throttle admitted.',
    (port) => port.sessionRequestCount,
  ),
  counter(
    'connection_drop_count',
    'Connections that the client or the network ended before the server did.',
    (port) => port.droppedCount,
  ),
  gauge(
    'connection_drop_probability',
    'The share of session requests that the connection throttle refuses at random.',
    (port) => port.dropProbability,
    { isFraction: true },
  ),
  counter(
    'sessionless_connections_expired',
    'Connections closed because they opened no session in time.',
    (port) => port.sessionlessExpiredCount,
  ),
  gauge(
    'outstanding_tls_handshake',
    'TLS handshakes in progress on the client port.',
    ({ tls }) => tls?.handshakes.outstandingCount ?? 0,
  ),
  counter(
    'tls_handshake_exceeded',
    'Connections refused by the limit on TLS handshakes.',
    ({ tls }) => tls?.exceededCount ?? 0,
  ),
  counter(
    'unsuccessful_handshake',
    'Failed TLS handshakes on the client port.',
    ({ tls }) => tls?.failedCount ?? 0,
  ),
  // ZooKeeper counts only failures of TLS under this name, not those of SASL or of auth packets.
  gauge(
    'auth_failed_count',
    'Clients that failed the TLS handshake. Failed SASL logins are not included.',
    ({ tls }) => tls?.failedCount ?? 0,
  ),
])

export const sheddingMetrics: MetricSet<ConnectionShedding> = metricSet([
  counter(
    'quorate_connections_shed_total',
    'Client connections closed by rebalancing, draining or shed_connections.',
    ({ shedCount }) => shedCount,
    { mntr: false },
  ),
  gauge(
    'quorate_draining',
    '1 while the server moves its clients away before it stops or leaves the ensemble, otherwise 0.',
    ({ isDraining }) => Number(isDraining),
    { mntr: false },
  ),
])
