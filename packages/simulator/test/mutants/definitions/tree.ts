/** What a transaction does to the tree. */
import type { Mutant } from '../mutant.ts'

export const treeMutants: readonly Mutant[] = [
  {
    name: 'half-multi',
    explanation: 'A failed multi applies the operations that precede the failing one.',
    edits: [
      {
        file: 'tree/src/apply/txn-applier.ts',
        original: 'if (!hasFailed) this.#applyOp(',
        replacement: 'if (!hasFailed || type !== OpCode.error) this.#applyOp(',
      },
    ],
  },
  {
    name: 'sequence-counts-children',
    explanation: 'A sequential node is numbered by the count of its siblings, so numbers repeat.',
    edits: [
      {
        file: 'tree/src/prepare/op-preparer.ts',
        original: 'this.#sequential.of(request, parent.cversion)',
        replacement: 'this.#sequential.of(request, parent.childCount)',
      },
    ],
  },
  {
    name: 'version-not-checked',
    explanation: '`setData` does not check the version.',
    edits: [
      {
        file: 'tree/src/prepare/op-preparer.ts',
        original: `    if (!hasVersionMark && version !== -1 && version !== node.version) return ErrorCode.BadVersion
    this.#changes.edit(node, context.zxid)
    node.version =`,
        replacement: '    this.#changes.edit(node, context.zxid)\n    node.version =',
      },
    ],
  },
  {
    name: 'removal-misses-in-flight',
    explanation: 'A recursive remove overlooks the children whose creation is in flight.',
    workload: 'keeper',
    edits: [
      {
        file: 'tree/src/prepare/keeper-writes.ts',
        original: 'if (paths.length === count) continue',
        replacement: 'continue',
      },
    ],
  },
  {
    name: 'ttl-counts-from-birth',
    explanation: 'A node’s TTL is counted from its creation instead of its last modification.',
    edits: [
      {
        file: 'replica/src/roles/node-cleaner.ts',
        original: 'wallMs - znodes.mtime(node) > ttlMs',
        replacement: 'wallMs - znodes.ctime(node) > ttlMs',
      },
    ],
  },
]
