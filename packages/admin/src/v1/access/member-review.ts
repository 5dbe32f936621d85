/** Waits until the members have checked their connections against the rules that this server has applied. */
import { setTimeout as delay } from 'node:timers/promises'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { subjectHashOf } from '@quorate/server/features/diagnosis/access-reports'
import type { ServerParts } from '@quorate/server/features/index'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf, silenceOf } from '../ensemble/member-poll.ts'

export interface Review {
  readonly warnings: readonly string[]
  /** The sessions whose connections were closed because of the subject. */
  readonly sessionIds: readonly SessionId[]
}

const warningByState = {
  silent: 'has not confirmed the change. Its clients keep their access until it catches up.',
  unreachable:
    'cannot be reached. If it is down, it applies the change when it returns. If it runs Apache ZooKeeper, it checks no passwords, revocations or grants.',
  unsupported: 'checks no passwords, revocations or grants, because it runs Apache ZooKeeper.',
}

/** Never rejects. */
export async function awaitReview(parts: ServerParts, subject?: string): Promise<Review> {
  const { zxid } = parts.core.inspection.access.policy
  const question = {
    type: 'access-review',
    subjectHash: subject && subjectHashOf(subject),
  } as const
  const follow = async (serverId: number) => {
    const late = silenceOf(parts, serverId)
    for (let pauseMs = 5; ; pauseMs = Math.min(2 * pauseMs, 200)) {
      const answer = await Promise.race([late, askMember(parts, serverId, question)])
      if (typeof answer === 'string') return `Server ${serverId} ${warningByState[answer]}`
      if (answer.reviewedZxid >= zxid) return answer
      await delay(pauseMs)
    }
  }
  const results = await Promise.all(memberIdsOf(parts).map(follow))
  const answers = results.filter((it) => typeof it !== 'string')
  const ids = new Set(answers.flatMap((it) => it.sessionIds))
  return {
    warnings: results.filter((it) => typeof it === 'string'),
    sessionIds: Array.from(ids, (id) => BigInt(id) as SessionId),
  }
}
