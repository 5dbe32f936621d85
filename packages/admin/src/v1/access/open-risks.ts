/** Asks every member which ways around the grants it leaves open. */
import type { ServerParts } from '@quorate/server/features/index'
import { listRisks, type OpenRisk } from '@quorate/server/monitoring/open-risks'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf, silenceOf } from '../ensemble/member-poll.ts'

/** The list does not depend on the mode of grants. Never rejects. */
export async function openRisks(parts: ServerParts): Promise<OpenRisk[]> {
  const asked = memberIdsOf(parts).map(async (id) => {
    const late = silenceOf(parts, id)
    const answer = await Promise.race([late, askMember(parts, id, { type: 'srvr' })])
    return { id, risks: typeof answer === 'string' ? undefined : answer.risks }
  })
  return listRisks(await Promise.all(asked))
}
