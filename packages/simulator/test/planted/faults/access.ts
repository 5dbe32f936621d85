/** Bugs in the checks of grants and passwords. */
import type { PlantedFault } from '../planted-fault.ts'

const gate = 'replica/src/access/access-gate.ts'
const held = 'replica/src/watches/held-watches.ts'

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
    edits: [
      {
        file: held,
        original: 'mustReconnect && !isLogin ?',
        planted: 'mustReconnect || isLogin ?',
      },
    ],
  },
  {
    name: 'held-events-dropped',
    explanation: 'A client that regains a grant does not get the events that it has missed.',
    edits: [{ file: held, original: 'mustReconnect && !isLogin ?', planted: '!isLogin ?' }],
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
    edits: [{ file: held, original: 'events.push(', planted: 'events.unshift(' }],
  },
  {
    name: 'owed-events-end-with-connection',
    explanation: 'A restored watch ignores the changes that grants hid from an earlier connection.',
    edits: [
      {
        file: 'replica/src/watches/watch-catch-up.ts',
        original: 'isInDoubt ?',
        planted: 'false ?',
      },
    ],
  },
  {
    name: 'gateway-passes-held-events',
    explanation:
      'Replies name a checkpoint after an event that is still held, so a reconnect loses it.',
    hasPartitions: true,
    edits: [
      {
        file: 'partition/src/gateway/connection/client-output.ts',
        original: 'held?.isOwed === true',
        planted: 'held === null',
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
  // Those searches can take ten runs or more.
  isAlwaysSearched: !/gateway-early|held-events|owed-events/.test(fault.name),
}))
