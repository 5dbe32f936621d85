/** Proposals and commits. */
import type { Mutant } from '../mutant.ts'

export const broadcastMutants: readonly Mutant[] = [
  {
    name: 'minority-commits',
    explanation: 'A leader commits a proposal as soon as it is on its own disk.',
    edits: [
      {
        file: 'consensus/src/zab/leader/broadcast.ts',
        original: '    if (!committed.quorums.isQuorum(isIn)) return false\n    const pending',
        replacement: '    if (!isIn(this.#parts.serverId)) return false\n    const pending',
      },
    ],
  },
  {
    name: 'commits-out-of-order',
    explanation: 'A leader delivers two committed proposals in reverse order.',
    edits: [
      {
        file: 'consensus/src/parts/log/proposal-window.ts',
        original: '    const proposal = this.#proposals[this.#undelivered++]!\n',
        replacement: `    const at = this.#undelivered++
    const [first, second] = [this.#proposals[at]!, this.#proposals[at + 1]]
    if (second !== undefined && first.zxid % 64 === 7) {
      this.#proposals[at] = second
      this.#proposals[at + 1] = first
    }
    const proposal = this.#proposals[at]!
`,
      },
    ],
  },
  {
    name: 'fast-forward-skipped',
    jira: 'ZOOKEEPER-2845',
    explanation:
      'When a role ends, logged but uncommitted transactions are marked as delivered and never applied.',
    edits: [
      {
        file: 'consensus/src/parts/log/log-tail.ts',
        original: 'log.apply(window.deliverNext())',
        replacement: 'window.deliverNext()',
      },
    ],
  },
  {
    name: 'forwarded-requests-reordered',
    explanation: 'A follower forwards some requests to its leader out of order.',
    edits: [
      {
        file: 'consensus/src/zab/learner/learning-term.ts',
        original: '    writeRequestPacket(channel.writer, sent, identities)\n',
        replacement: `    const late = (this as any).late
    ;(this as any).late = late === undefined && request.cxid % 8 === 3 ? sent : undefined
    if ((this as any).late === undefined)
      writeRequestPacket(channel.writer, sent, identities)
    if (late !== undefined) writeRequestPacket(channel.writer, late, late.identities)
`,
      },
      {
        file: 'consensus/src/zab/learner/learning-term.ts',
        original: '    this.#parts.turnEnded()\n',
        replacement: `    const late = (this as any).late
    ;(this as any).late = undefined
    if (late !== undefined)
      writeRequestPacket(this.#parts.channel.writer, late, late.identities)
    this.#parts.turnEnded()
`,
      },
    ],
  },
  {
    name: 'offered-before-leader-fsync',
    explanation: 'A follower commits early what is not yet on its leader’s disk.',
    edits: [
      {
        file: 'consensus/src/parts/leading/commit-offers.ts',
        original: 'this.#server.logSync.durable',
        replacement: 'this.#server.window.lastZxid',
      },
    ],
  },
  {
    name: 'offer-taken-before-fsync',
    explanation: 'A follower commits early what is not yet on its own disk.',
    edits: [
      {
        file: 'consensus/src/parts/leading/commit-offers.ts',
        original: 'Math.min(offered, acked)',
        replacement: 'offered',
      },
    ],
  },
  {
    name: 'offered-without-quorum',
    explanation: 'A follower commits early although it and its leader are not a quorum.',
    edits: [
      {
        file: 'consensus/src/parts/leading/commit-offers.ts',
        original: '!this.#isQuorumWith(serverId)',
        replacement: 'false',
      },
    ],
  },
  {
    name: 'early-commit-truncated',
    explanation: 'A leader takes a returning follower back past what it has committed early.',
    faultNames: ['network.hide-acks'],
    edits: [
      {
        file: 'consensus/src/parts/leading/commit-offers.ts',
        original: 'offered > this.#server.window.lastDelivered',
        replacement: 'false',
      },
      // This is a valid setting, which few seeds draw. Without it, the bug needs a pending reconfiguration.
      {
        file: 'consensus/src/zab/leader/learner-sync.ts',
        original: 'options.forceSnapshotSync',
        replacement: 'true',
      },
    ],
  },
]
