/** Asks a member a question, and checks its answer. An answer that this release cannot read counts as `unsupported`. */
import type { ServerOperations } from '@quorate/server'
import type { MemberQuestion, NoAnswer } from '@quorate/server/internal'
import { z } from 'zod'
import { memberRoleSchema } from '../contract/ensemble.ts'
import { seriesSampleSchema } from '../contract/series.ts'

/** No member sends a longer list. The work of merging lists grows faster than their length. */
const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).max(2_048)

const periodSchema = z.object({
  serverId: z.number(),
  // A later release may have further roles.
  role: memberRoleSchema.catch('unknown'),
  fromMs: z.number(),
  toMs: z.number().optional(),
})

const sessionSchema = z.object({
  id: z.string().regex(/^\d{1,20}$/),
  address: z.string(),
  timeoutMs: z.number(),
  isLocal: z.boolean(),
  silentMs: z.number(),
  watchCount: z.number(),
})

const schemas = {
  srvr: z.object({ text: z.string() }),
  load: z.object({ nowMs: z.int(), samples: listOf(seriesSampleSchema) }),
  roles: z.object({ nowMs: z.number(), periods: listOf(periodSchema) }),
  sessions: z.object({ sessions: listOf(sessionSchema), localCount: z.number() }),
  'end-session': z.object({ isEnding: z.boolean() }),
}

type KnownQuestion = Extract<MemberQuestion, { type: keyof typeof schemas }>
type AnswerTo<Question extends KnownQuestion> = z.infer<(typeof schemas)[Question['type']]>

/** The member may be this server. Never rejects. */
export async function askMember<Question extends KnownQuestion>(
  { members }: ServerOperations,
  serverId: number,
  question: Question,
): Promise<AnswerTo<Question> | NoAnswer> {
  const answer = await members.ask(serverId, question)
  if (typeof answer === 'string') return answer
  const { data } = schemas[question.type].safeParse(answer)
  return (data as AnswerTo<Question> | undefined) ?? 'unsupported'
}
