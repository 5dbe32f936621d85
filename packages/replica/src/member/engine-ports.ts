/** Adapts a member's driver to the ports through which an engine reaches its peers. */
import type { EnginePorts, LogCode } from '@quorate/consensus'
import type { MemberDriver } from './member-driver.ts'

export function peerPortsOf(
  driver: MemberDriver<LogCode>,
): Pick<EnginePorts, 'clock' | 'memberships' | 'dial' | 'report'> {
  return {
    clock: {
      get nowMs(): number {
        return driver.monotonicMs
      },
      after: (delayMs, run) => driver.after(delayMs, run),
    },
    memberships: driver.memberships,
    dial(port, serverId, listener, addresses) {
      if (port === 'quorum') return driver.dialQuorum(serverId, listener, addresses)
      if (port === 'election') return driver.dialElection(serverId, listener, addresses)
      return driver.dialObserverMaster(serverId, listener)
    },
    report: (report) => (driver as MemberDriver).report(report),
  }
}
