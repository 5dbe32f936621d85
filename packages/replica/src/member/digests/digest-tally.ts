/** The question with which members compare their trees, and the count of its answers. */
import type { QuorumSystem } from '@quorate/consensus/quorum/quorum-system'
import { boolean, int, record, vector, zxid } from '@quorate/protocol/jute/codec'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { QuestionType } from '../../change-streams/peers/member-link.ts'
import type { DigestSample } from './digest-samples.ts'

export interface DigestQuestion {
  readonly since: Zxid
  /** Whether the sender has seen digests differ. The receiver then asks its own peers too. */
  readonly hasEvidence: boolean
}

export interface DigestAnswer {
  readonly isRepairing: boolean
  /** The member's tree has been copied during the dispute, so it would be counted twice. */
  readonly abstains: boolean
  /** Empty between terms. */
  readonly samples: readonly DigestSample[]
}

/**
 *     question = long since · boolean hasEvidence
 *     answer   = boolean isRepairing · boolean abstains · vector<long zxid · long digest>
 */
export const treeDigests: QuestionType<DigestQuestion, DigestAnswer> = {
  id: 3,
  question: record({ since: zxid, hasEvidence: boolean }),
  answer: record({
    isRepairing: boolean,
    abstains: boolean,
    samples: vector(record({ zxid, high: int, low: int })),
  }),
}

export interface Tally {
  /** The other servers whose tree equals this server's, or differs from it, at the last zxid that both have sampled. */
  readonly agreeingIds: readonly number[]
  readonly differingIds: readonly number[]
  /** The last zxid of this server's samples at which a quorum had one digest, and all servers that had it. */
  readonly majority: { readonly zxid: Zxid; readonly ids: readonly number[] } | undefined
}

/** @param answerById includes the answer of `serverId` itself */
export function tally(
  serverId: number,
  answerById: ReadonlyMap<number, DigestAnswer>,
  quorums: QuorumSystem,
): Tally {
  const digestsById = new Map(
    Array.from(answerById, ([id, { samples }]) => [
      id,
      new Map(samples.map((it) => [it.zxid, `${it.high | 0} ${it.low | 0}`])),
    ]),
  )
  const digestOf = (id: number, at: Zxid): string | undefined => digestsById.get(id)!.get(at)
  const ids = [...answerById.keys()].toSorted((a, b) => a - b)
  const zxids = [...digestsById.get(serverId)!.keys()].toSorted((a, b) => b - a)
  const agreeingIds: number[] = []
  const differingIds: number[] = []
  for (const id of ids) {
    const at = zxids.find((it) => digestOf(id, it) !== undefined)
    if (id === serverId || at === undefined) continue
    if (digestOf(id, at) === digestOf(serverId, at)) agreeingIds.push(id)
    else differingIds.push(id)
  }
  const isDecisive = (side: readonly number[]): boolean =>
    quorums.voterIds.every((id) => side.includes(id)) ||
    quorums.isQuorum((id) => side.includes(id) && !answerById.get(id)!.abstains)
  for (const at of zxids)
    for (const digest of new Set(ids.flatMap((id) => digestOf(id, at) ?? []))) {
      const side = ids.filter((id) => digestOf(id, at) === digest)
      if (isDecisive(side)) return { agreeingIds, differingIds, majority: { zxid: at, ids: side } }
    }
  return { agreeingIds, differingIds, majority: undefined }
}
