/** What every engine reports while a server without data has no leader to catch up with. */
import type { EngineReport } from '../../engine/engine-ports.ts'

export const waitingToJoin: EngineReport = {
  level: 'warn',
  code: 'WAITING_TO_JOIN',
  message:
    'This server started with an empty data directory in an existing ensemble, so it cannot vote until it has caught up with a leader. ' +
    'Start the other voters. If a majority has lost its data, run "quorate recover".',
}
