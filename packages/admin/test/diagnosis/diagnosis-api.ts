/** Typed access to the endpoints under test. */
import assert from 'node:assert/strict'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import { type SessionDetail, sessionDetailSchema } from '../../src/v1/contract/sessions.ts'
import { administrator, type Answer, send } from '../admin-fixture.ts'
import { eventually } from '../../../../harness/wait.ts'

export interface Served {
  readonly adminUrl: string
  readonly headers?: Record<string, string>
}

/** Repeats a request until its answer is accepted.  */
export async function fetchUntil<T>(
  { adminUrl, headers = {} }: Served,
  path: string,
  schema: { parse(json: unknown): T },
  accepts: (answer: T) => boolean = () => true,
): Promise<T> {
  let last = ''
  return await eventually({ what: path, timeoutMs: 60_000, explain: () => last }, async () => {
    const { status, json, text } = await send(adminUrl + path, { headers })
    assert.ok(status === 200 || json['code'] === 'NO_SESSION', text)
    const answer = status === 200 ? schema.parse(json) : undefined
    last = text
    return answer !== undefined && accepts(answer) ? answer : undefined
  })
}

export function endedSession(server: Served, id: SessionId): Promise<SessionDetail> {
  const path = `/v1/sessions/${formatSessionId(id)}`
  return fetchUntil(server, path, sessionDetailSchema, ({ end }) => end !== null)
}

export function endSession(
  { adminUrl }: Served,
  id: SessionId,
  headers: Record<string, string> = administrator,
): Promise<Answer> {
  return send(`${adminUrl}/v1/sessions/${formatSessionId(id)}`, { method: 'DELETE', headers })
}
