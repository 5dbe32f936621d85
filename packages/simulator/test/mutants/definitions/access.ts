/** Bugs in the checks of grants and passwords. */
import type { Mutant } from '../mutant.ts'

const mutants: readonly Mutant[] = [
  {
    name: 'gateway-held-events-dropped',
    explanation: 'A client that regains a grant does not get the events that it has missed.',
    hasPartitions: true,
    edits: [
      {
        file: 'replica/src/watches/held-watches.ts',
        original: 'mustReconnect && !isLogin ?',
        replacement: '!isLogin ?',
      },
    ],
  },
  {
    name: 'owed-events-end-with-connection',
    explanation: 'A restored watch ignores the changes that grants hid from an earlier connection.',
    edits: [
      {
        file: 'replica/src/watches/watch-catch-up.ts',
        original: 'isInDoubt ?',
        replacement: 'false ?',
      },
    ],
  },
  {
    name: 'revocation-ignored',
    explanation: 'A revoked user keeps its connections and can log in.',
    isAlwaysSearched: true,
    edits: [
      {
        file: 'replica/src/access/access-policy.ts',
        original: 'new Set(rules.revocations)',
        replacement: 'new Set()',
      },
    ],
  },
  {
    name: 'gateway-keeps-stale-rules',
    explanation: 'A gateway ignores later changes once it enforces grants.',
    isAlwaysSearched: true,
    hasPartitions: true,
    edits: [
      {
        file: 'partition/src/hosting/partition-node.ts',
        original: 'accessPolicy = (): AccessPolicy => ',
        replacement:
          "accessPolicy = () => this.kept = this.kept?.mode === 'enforce' ? this.kept : ",
      },
    ],
  },
]

export const accessMutants: readonly Mutant[] = mutants.map((mutant) => ({
  ...mutant,
  hasTenants: true,
}))
