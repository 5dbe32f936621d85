/** Counts and audits the failed logins of peers and joining servers, whose handshakes report only to the log. */
import type { LogCode } from '@quorate/consensus'
import type { LogSink } from '../logging/server-log.ts'
import type { ServerOperations } from '../monitoring/server-operations.ts'

const schemesByCode: Partial<Record<LogCode, string>> = {
  PEER_SASL_REFUSED: 'peer',
  PEER_SASL_UNAUTHENTICATED: 'peer',
  PEER_PROOF_FAILED: 'peer',
  JOIN_CALLER_REFUSED: 'join',
}

/** @param log may be rate-limited, because failures are recorded before it sees them */
export function recordingPeerLogins(
  log: LogSink<LogCode>,
  operations: () => ServerOperations | undefined,
): LogSink<LogCode> {
  return {
    write(line) {
      const [scheme, ip] = [schemesByCode[line.code], line.fields?.['address']]
      if (scheme !== undefined && line.level === 'warn' && typeof ip === 'string') {
        const { diagnosis, audit } = operations() ?? {}
        diagnosis?.replica.inspection.access.loginFailed({ scheme, ip }, audit)
      }
      log.write(line)
    },
  }
}
