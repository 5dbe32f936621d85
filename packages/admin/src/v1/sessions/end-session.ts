/**
 * Ends a session as an expiry does. The leader expires a global session, and its own server a local one. Every member is notified, and
 * the leader last, so that each one knows the cause when the session ends.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerParts } from '@quorate/server/features/index'
import { HttpError } from '../../http-error.ts'
import { askMember } from '../ensemble/ask-member.ts'
import { isUnreachable, memberIdsOf } from '../ensemble/member-poll.ts'
import { treeError } from '../tree/tree-error.ts'

const pollMs = 100
const waitMsMin = 10_000
/** As many IDs as fit into a question, and the questions that a member gets at once. */
const batchSize = 36
const batchesMax = 32
const batchesMsMax = 60_000

/** Ends global sessions in batches, for as long as that makes progress. @returns how many are left */
export async function endSessions(
  parts: ServerParts,
  ids: readonly SessionId[],
  tickTimeMs: number,
): Promise<number> {
  const deadlineMs = performance.now() + batchesMsMax
  for (let lastCount = Infinity; ;) {
    const live = ids.filter((id) => parts.core.inspection.replica.tree.timeoutMsBySession.has(id))
    if (live.length === lastCount || performance.now() > deadlineMs) return live.length
    lastCount = live.length
    const batches = Map.groupBy(live, (_, at) => Math.floor(at / batchSize)).values()
    await Promise.allSettled(
      [...batches]
        .slice(0, batchesMax)
        .map(([id, ...more]) => endSession(parts, id!, tickTimeMs, more)),
    )
  }
}

/**
 * Resolves when the session has ended and its ephemeral nodes are deleted.
 * @param moreIds sessions to end with it, for which it does not wait
 * @throws HttpError
 */
export async function endSession(
  parts: ServerParts,
  id: SessionId,
  tickTimeMs: number,
  moreIds: readonly SessionId[] = [],
): Promise<void> {
  const diagnosis = parts.views.diagnosis.records
  const { inspection } = parts.core
  const name = `session ${formatSessionId(id)}`
  const isGlobal = (): boolean => inspection.replica.tree.timeoutMsBySession.has(id)
  const wasGlobal = isGlobal()
  const leaderId = inspection.membership
    ? diagnosis.events.leadership?.leaderId
    : inspection.serverId
  const noLeader = new HttpError(
    503,
    'NO_LEADER',
    `Cannot end ${name}, because no leader accepts writes now. Run "quorate status", and try again.`,
  )
  if (wasGlobal && leaderId === undefined) throw noLeader

  const question = { type: 'end-session', id: String(id), moreIds: moreIds.map(String) } as const
  const ask = async (serverId: number) => {
    const answer = await askMember(parts, serverId, question)
    if (typeof answer === 'string') return answer
    return answer.isEnding ? 'ending' : 'absent'
  }
  const others = memberIdsOf(parts).filter((it) => it !== leaderId)
  const answers = others.map(ask)
  // A member that counts as unreachable may still answer, for example if only its client port is blocked, but must not delay the leader.
  await Promise.all(answers.filter((_, at) => !isUnreachable(parts, others[at]!)))
  const leaderAnswer = leaderId === undefined ? undefined : await ask(leaderId)
  const endingId =
    leaderAnswer === 'ending' ? leaderId : others[(await Promise.all(answers)).indexOf('ending')]

  if (endingId === undefined && !wasGlobal)
    throw new HttpError(404, 'NO_SESSION', `No member that answers has the live ${name}.`)
  if (leaderAnswer === 'unsupported' && wasGlobal) {
    const message = `The leader, server ${leaderId}, cannot end ${name}: it runs Apache ZooKeeper. Stop the client instead.`
    throw new HttpError(409, 'END_SESSION_UNSUPPORTED', message)
  }
  // A leader that was silent may still have received the request.
  if (endingId === undefined && leaderAnswer !== 'silent' && isGlobal()) throw noLeader

  const deadlineMs = performance.now() + Math.max(waitMsMin, 3 * tickTimeMs)
  const isLive = async (): Promise<boolean> =>
    isGlobal() || (!wasGlobal && (await ask(endingId!)) !== 'absent')
  while (await isLive()) {
    if (performance.now() > deadlineMs) {
      const message = `The ${name} has not ended yet. A leader may have changed, or a partition group may be unavailable. Check the session, and try again.`
      throw treeError('OUTCOME_UNKNOWN', message)
    }
    await delay(pollMs, undefined, { ref: false })
  }
}
