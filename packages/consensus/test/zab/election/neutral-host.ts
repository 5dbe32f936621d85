import type { ElectionHost } from '../../../src/zab/election/election-ports.ts'

/** A host that ignores every event, allows every leader and announces nothing. */
export const neutralHost: ElectionHost = {
  decided() {},
  voterLeft() {},
  leaderLeft() {},
  membershipSeen() {},
  mayLead: () => true,
  roundTripMs: () => 0,
  capabilities: () => 0,
  lineage: () => undefined,
}
