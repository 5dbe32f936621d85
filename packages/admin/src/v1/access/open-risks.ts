/** Asks every member which ways around the grants it leaves open. */
import type { ServerOperations } from '@quorate/server/server-operations'
import { listRisks, type OpenRisk } from '@quorate/server/monitoring/open-risks'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf, silenceOf } from '../ensemble/member-poll.ts'

/** The list does not depend on the mode of grants. Never rejects. */
export async function openRisks(operations: ServerOperations): Promise<OpenRisk[]> {
  const asked = memberIdsOf(operations).map(async (id) => {
    const late = silenceOf(operations, id)
    const answer = await Promise.race([late, askMember(operations, id, { type: 'srvr' })])
    return { id, risks: typeof answer === 'string' ? undefined : answer.risks }
  })
  return listRisks(await Promise.all(asked))
}
