/** The log line about the connections that a leader change has closed. */
import type { ReplicaReport } from '../driver-port.ts'
import type { ReleaseReason } from './release-reason.ts'

export function releaseReport(fields: Partial<Record<ReleaseReason, number>>): ReplicaReport {
  const counts = Object.entries(fields).map(([reason, count]) => `${count} (${reason})`)
  const message = `Closed client connections that could not be kept through a leader change: ${counts.join(', ')}.`
  return { level: 'info', code: 'CONNECTIONS_RELEASED', message, fields }
}
