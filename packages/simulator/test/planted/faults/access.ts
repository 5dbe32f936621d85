/** Bugs in the checks of grants and passwords. */
import type { PlantedFault } from '../planted-fault.ts'

const gate = 'replica/src/access/access-gate.ts'

const faults: readonly PlantedFault[] = [
  {
    name: 'multi-checked-in-part',
    explanation: 'Only the first operation of a multi needs a grant.',
    edits: [{ file: gate, original: 'while (isGranted &&', planted: 'if (isGranted &&' }],
  },
  {
    name: 'events-ignore-grants',
    explanation: 'A watch reports changes to a client that has no grant for the node.',
    edits: [
      {
        file: 'replica/src/connection/client-connection.ts',
        original: 'this.gate?.admitsEvent(',
        planted: 'null?.admitsEvent(',
      },
    ],
  },
  {
    name: 'connection-keeps-grants',
    explanation: 'An open connection keeps the grants that it had when it logged in.',
    edits: [
      {
        file: gate,
        original: 'principal?.policy === this.#policy',
        planted: 'principal !== undefined',
      },
    ],
  },
  {
    name: 'revocation-ignored',
    explanation: 'A revoked user keeps its connections and can log in.',
    edits: [
      {
        file: 'replica/src/access/access-policy.ts',
        original: 'new Set(rules.revocations)',
        planted: 'new Set()',
      },
    ],
  },
  {
    name: 'gateway-keeps-stale-rules',
    explanation: 'A gateway ignores later changes once it enforces grants.',
    hasPartitions: true,
    edits: [
      {
        file: 'partition/src/hosting/partition-node.ts',
        original: 'accessPolicy = (): AccessPolicy => ',
        planted: "accessPolicy = () => this.kept = this.kept?.mode === 'enforce' ? this.kept : ",
      },
    ],
  },
]

export const accessFaults: readonly PlantedFault[] = faults.map((fault) => ({
  ...fault,
  hasTenants: true,
  isAlwaysSearched: true,
}))
