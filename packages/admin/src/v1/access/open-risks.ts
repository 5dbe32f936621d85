/** Asks every member which ways around the grants it leaves open. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ServerOperations } from '@quorate/server'
import { listRisks, type OpenRisk } from '@quorate/server/internal'
import { askMember } from '../ensemble/ask-member.ts'
import { isUnreachable, memberIdsOf } from '../ensemble/member-poll.ts'

const waitMsMax = 2_000
/** A member that counts as unreachable may have just returned. */
const unreachableWaitMsMax = 500

/** The list does not depend on the mode of grants. Never rejects. */
export async function openRisks(operations: ServerOperations): Promise<OpenRisk[]> {
  const asked = memberIdsOf(operations).map(async (id) => {
    const waitMs = isUnreachable(operations, id) ? unreachableWaitMsMax : waitMsMax
    const late = delay(waitMs, 'silent' as const, { ref: false })
    const answer = await Promise.race([late, askMember(operations, id, { type: 'srvr' })])
    return { id, risks: typeof answer === 'string' ? undefined : answer.risks }
  })
  return listRisks(await Promise.all(asked))
}
