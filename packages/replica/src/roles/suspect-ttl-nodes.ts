/**
 * Finds TTL nodes that may be ephemerals of server 255. Apache ZooKeeper gives that server session ids that look like TTLs, and once those
 * sessions have left the snapshot, nothing tells the two apart. Deleting them on a guess could lose data, so they are only reported.
 */
import { ttlOf } from '@quorate/tree/store/node-owner'
import type { Tree } from '@quorate/tree/tree'
import type { ReplicaReport } from '../driver-port.ts'

/** Read as a TTL, a session id is the machine's uptime in ms times 65,536, plus the number of earlier sessions. */
const uptimeMsMin = 1_000
const sessionCountMax = 4_096
const reportedPathsMax = 16

export class SuspectTtlNodes {
  readonly #tree: Tree
  readonly #paths: string[] = []
  #count = 0

  constructor(tree: Tree) {
    this.#tree = tree
  }

  inspect(node: number): void {
    if (this.#tree.ownerKind(node) !== 'ttl') return
    const { znodes } = this.#tree
    const ttlMs = ttlOf(znodes.ownerHigh(node), znodes.ownerLow(node))
    const isSuspect =
      ttlMs % 1_000 !== 0 && ttlMs >= uptimeMsMin * 65_536 && ttlMs % 65_536 < sessionCountMax
    if (isSuspect && ++this.#count <= reportedPathsMax) this.#paths.push(znodes.pathText(node))
  }

  report(): ReplicaReport | undefined {
    const count = this.#count
    if (count === 0) return undefined
    return {
      level: 'warn',
      code: 'TTL_NODES_SUSPECT',
      message:
        `${count} TTL nodes have a TTL that resembles a session id of server 255. If this ensemble ever had a server 255, ` +
        'they may be ephemeral nodes of ended sessions. Delete those that your application did not create as TTL nodes.',
      fields: { count, paths: this.#paths },
    }
  }
}
