import type { ServerReplica } from '../../../src/composition/server-replica.ts'
import type { DigestSum } from '../../../../tree/src/store/node-digest.ts'

/** Changes the digest of the replica's tree, as a wrong node would. @returns a function that undoes it */
export function corrupt({ tree }: Pick<ServerReplica, 'tree'>, amount = 1): () => void {
  const digest = tree.digest as DigestSum
  digest.add(amount)
  return () => digest.subtract(amount)
}
