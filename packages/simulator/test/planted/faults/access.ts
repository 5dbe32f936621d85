/** Bugs in the checks of grants and passwords. */
import type { PlantedFault } from '../planted-fault.ts'

const gate = 'replica/src/access/access-gate.ts'

/** Replicas and gateways share this code, but have different checkers. */
const eventFaults: readonly PlantedFault[] = [
  {
    name: 'events-need-write-grant',
    explanation: 'A client that may only read a node gets no events for it.',
    edits: [
      {
        file: gate,
        original: 'this.#admits(client, rightToSee(type),',
        planted: 'this.#admits(client, Right.write,',
      },
    ],
  },
  {
    name: 'early-events-dropped',
    explanation:
      'A client that restores its watches before it logs in loses the events that it has missed.',
    edits: [{ file: gate, original: 'return taken', planted: 'return []' }],
  },
]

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
  ...eventFaults,
  ...eventFaults.map((fault) => ({ ...fault, name: `gateway-${fault.name}`, hasPartitions: true })),
  {
    name: 'early-events-reversed',
    explanation: 'The events that were kept for a login are sent in reverse order.',
    edits: [{ file: gate, original: 'return taken', planted: 'return taken.reverse()' }],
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
  // That search takes about ten partitioned runs.
  isAlwaysSearched: fault.name !== 'gateway-early-events-dropped',
}))
