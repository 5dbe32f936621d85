/** Bugs in autopilot and in the assignment of IDs. */
import type { PlantedFault } from '../planted-fault.ts'

export const autopilotFaults: readonly PlantedFault[] = [
  {
    name: 'foreign-ensemble-admitted',
    hasAutopilot: true,
    explanation: 'A member does not check which ensemble the peer on a link belongs to.',
    edits: [
      {
        file: 'cluster/src/peer-proof/proof-gate.ts',
        original: "if (!policy.isOwnEnsemble(call.clusterId)) return 'ensemble'",
        planted: '',
      },
    ],
  },
  {
    name: 'promoted-too-early',
    hasAutopilot: true,
    explanation: 'Autopilot promotes an observer as soon as it is healthy.',
    edits: [
      {
        file: 'cluster/src/autopilot/decide.ts',
        original: 'const spares = candidates.filter(',
        planted: 'const spares = candidates\ncandidates.filter(',
      },
    ],
  },
  {
    name: 'promoted-while-down',
    hasAutopilot: true,
    explanation: 'Autopilot promotes an observer that is not connected or has not caught up.',
    edits: [
      {
        file: 'cluster/src/autopilot/decide.ts',
        original: 'const candidates = observers.filter(({ isHealthy }) => isHealthy)',
        planted: 'const candidates = observers',
      },
    ],
  },
  {
    name: 'removed-without-quorum-check',
    consensus: 'raft',
    hasAutopilot: true,
    explanation: 'A voter may leave although the remaining healthy voters are not a quorum.',
    edits: [
      {
        file: 'cluster/src/autopilot/safety.ts',
        original: 'if (failureTolerance(after) < 0)',
        planted: 'if (false)',
      },
      // The forecast of the departure would stop at the next step, and refuse the request.
      {
        file: 'cluster/src/autopilot/decide.ts',
        original: 'if (failureTolerance(view) < 0)',
        planted: 'if (false)',
      },
      // The engine makes a check of its own, which would refuse the change.
      {
        file: 'consensus/src/parts/leading/leading-term.ts',
        original: 'if (!membership.quorums.isQuorum(canVote))',
        planted: 'if (false)',
      },
    ],
  },
  {
    name: 'live-id-reused',
    hasAutopilot: true,
    explanation: 'A joining server is given the ID of a member that has no open sessions.',
    edits: [
      {
        file: 'cluster/src/registry/id-allocation.ts',
        original: '.filter((id) => !taken.has(id))',
        planted: '',
      },
    ],
  },
]
