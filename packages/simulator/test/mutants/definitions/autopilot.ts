/** Bugs in autopilot and in the assignment of IDs. */
import type { Mutant } from '../mutant.ts'

export const autopilotMutants: readonly Mutant[] = [
  {
    name: 'foreign-ensemble-admitted',
    hasAutopilot: true,
    explanation: 'A member does not check which ensemble the peer on a link belongs to.',
    edits: [
      {
        file: 'cluster/src/peer-proof/proof-gate.ts',
        original: "if (!policy.isOwnEnsemble(call.clusterId)) return 'ensemble'",
        replacement: '',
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
        replacement: 'const spares = candidates\ncandidates.filter(',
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
        replacement: 'const candidates = observers',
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
        replacement: '',
      },
    ],
  },
]
