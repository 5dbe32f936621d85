/** Shows the checkers what a replica reports about its sessions' connections, and counts how their holds end. */
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import type { World } from '../world.ts'

export function sessionReporter(
  world: World,
  server: string,
  isHoldable: boolean,
): NonNullable<ReplicaOptions['observer']> {
  // The remote port of a simulated connection is its number.
  return {
    slowRequestMs: Infinity,
    requestSlow() {},
    sessionConnected({ link, sessionId: session, sessionTimeoutMs: timeoutMs }) {
      const connection = link.remotePort
      if (link.isAgent === true)
        world.observe({ type: 'agentLinked', server, session, isConnected: true })
      else world.observe({ type: 'attached', server, connection, session, timeoutMs, isHoldable })
    },
    sessionResumed({ link }, resentCount) {
      world.reported('HOLD resumed')
      world.reported('HOLD writes resent', resentCount)
      world.observe({ type: 'resumed', server, connection: link.remotePort })
    },
    sessionDisconnected({ link, sessionId: session }, how) {
      if (link.isAgent === true)
        world.observe({ type: 'agentLinked', server, session, isConnected: false })
      const moment = { server, connection: link.remotePort }
      if (how.kind === 'dropped') world.observe({ type: 'dropped', ...moment, code: how.code })
      if (how.kind !== 'term-ended') return
      if (how.reason !== undefined) world.reported(`HOLD released (${how.reason})`)
      world.observe({ type: 'released', ...moment, reason: how.reason })
    },
    sessionEnding() {},
  }
}
