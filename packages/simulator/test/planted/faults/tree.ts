/** What a transaction does to the tree. */
import type { PlantedFault } from '../planted-fault.ts'

export const treeFaults: readonly PlantedFault[] = [
  {
    name: 'half-multi',
    explanation: 'A failed multi applies the operations that precede the failing one.',
    edits: [
      {
        file: 'tree/src/apply/txn-applier.ts',
        original: 'if (!hasFailed) this.#applyOp(',
        planted: 'if (!hasFailed || type !== OpCode.error) this.#applyOp(',
      },
    ],
  },
  {
    name: 'multi-not-rolled-back',
    explanation: 'The changes of a failed multi remain visible to the checks of the next request.',
    edits: [
      {
        file: 'tree/src/prepare/preparer.ts',
        original: 'else {\n      this.#changes.rollBackMulti()',
        planted: 'else {\n      this.#changes.endMulti()',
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
        planted: 'this.#sequential.of(request, parent.childCount)',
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
    const { digester } = this.#state`,
        planted: '    const { digester } = this.#state',
      },
    ],
  },
  {
    name: 'in-flight-not-seen',
    explanation:
      'A leader checks a request against the committed state and ignores the transactions in flight.',
    edits: [
      {
        file: 'tree/src/prepare/pending-changes.ts',
        original: '    if (pending !== undefined) return pending.exists ? pending : undefined\n',
        planted: '',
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
        planted: 'continue',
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
        planted: 'wallMs - znodes.ctime(node) > ttlMs',
      },
    ],
  },
  {
    name: 'container-removed-in-use',
    explanation: 'A container is deleted while the creation of a child is in flight.',
    edits: [
      {
        file: 'tree/src/prepare/preparer.ts',
        original: 'else if (node.childCount > 0) err = ErrorCode.NotEmpty',
        planted: 'else if (node.childCount > 1e9) err = ErrorCode.NotEmpty',
      },
      {
        file: 'replica/src/requests/write-pipeline.ts',
        original: '    if (this.#preparer.isChanging(path)) return\n',
        planted: '',
      },
    ],
  },
]
