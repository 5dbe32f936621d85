/** Asks a member a question, and checks its answer. An answer that this release cannot read counts as `unsupported`. */
import type { NoAnswer } from '@quorate/server/ensemble/peer-questions'
import type { MemberQuestion } from '@quorate/server/features/diagnosis/member-reports'
import type { ServerParts } from '@quorate/server/features/index'
import * as z from 'zod'
import { accessRefusalSchema, affectedClientSchema } from '../contract/access.ts'
import { memberRoleSchema } from '../contract/ensemble.ts'
import { seriesSampleSchema } from '../contract/series.ts'
import { serverProfileSchema } from '../contract/servers.ts'
import { sessionEndCauseSchema } from '../contract/sessions.ts'
import { stallSchema } from '../contract/timeline.ts'
import { limitSubjectSchema } from '../contract/traffic.ts'
import { isUnreachable, memberIdsOf } from './member-poll.ts'

/** No member sends a longer list. The work of merging lists grows faster than their length. */
const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).max(2_048)

const periodSchema = z.object({
  serverId: z.number(),
  // A later release may have further roles.
  role: memberRoleSchema.catch('unknown'),
  fromMs: z.number(),
  toMs: z.number().optional(),
})

const leadershipSchema = z.object({ leaderId: z.number(), epoch: z.number() })

const eventsSchema = z.object({
  startedAtMs: z.number(),
  elections: listOf(
    z.object({
      startedAtMs: z.number(),
      cause: z.string(),
      reason: z.string(),
      previous: leadershipSchema.optional(),
      result: leadershipSchema.extend({ atMs: z.number() }).optional(),
    }),
  ),
  membershipChanges: listOf(
    z.object({
      atMs: z.number(),
      version: z.int(),
      added: listOf(z.number()),
      removed: listOf(z.number()),
      changed: listOf(z.number()),
      previous: listOf(z.object({ serverId: z.number(), address: z.string() })),
    }),
  ),
  stalls: listOf(stallSchema.omit({ startedAt: true }).extend({ startedAtMs: z.number() })),
})

const clientSchema = z.object({
  address: z.string(),
  user: z.string().optional(),
  identities: listOf(z.string()).optional(),
})

const sessionSchema = clientSchema.extend({
  id: z.string().regex(/^\d{1,20}$/),
  timeoutMs: z.number(),
  isLocal: z.boolean(),
  silentMs: z.number(),
  watchCount: z.number(),
})

const verdictSchema = z.object({
  // A later release may know further causes.
  cause: sessionEndCauseSchema.catch('unknown'),
  explanation: z.string(),
  askServerId: z.number().optional(),
})

const endReportSchema = sessionSchema.pick({ id: true, timeoutMs: true, isLocal: true }).extend({
  state: z.enum(['expired', 'closed', 'ended']),
  atMs: z.number(),
  wasMissed: z.boolean(),
  ephemeralCount: z.number().optional(),
  lastContactMs: z.number().optional(),
  client: clientSchema.optional(),
  holderId: z.number().optional(),
  verdict: verdictSchema,
  holderVerdict: verdictSchema,
  elections: eventsSchema.shape.elections,
  stalls: eventsSchema.shape.stalls,
})

const usageSchema = z.object({
  requests: z.number(),
  bytes: z.number(),
  events: z.number(),
  timeMs: z.number(),
})

const trafficSchema = z.object({
  windowMs: z.number().positive(),
  total: usageSchema,
  clients: listOf(
    usageSchema.extend({
      sessionId: sessionSchema.shape.id.nullable(),
      address: z.string(),
      port: z.int().nullable(),
      identities: listOf(z.string()),
      name: z.string().nullable(),
      connects: z.number(),
      watches: z.int(),
      path: z.string().nullable(),
      limit: z.string().nullable(),
    }),
  ),
  paths: listOf(usageSchema.extend({ path: z.string().startsWith('/') })),
  limits: listOf(
    z.object({
      ...limitSubjectSchema.shape,
      matched: z.number(),
      delayed: z.number(),
      refused: z.number(),
    }),
  ),
})

const effectSchema = z.object({
  kind: affectedClientSchema.shape.effect,
  lostPaths: listOf(z.string()),
  needs: listOf(
    accessRefusalSchema.pick({ path: true, need: true, count: true, holds: true }).required(),
  ),
  omittedCount: z.int(),
})

const surveySchema = z.object({
  sessions: listOf(
    sessionSchema.pick({ id: true, address: true }).extend({
      subjects: listOf(z.string()).min(1),
      isConnected: z.boolean(),
      effect: effectSchema.optional(),
    }),
  ),
  isLast: z.boolean(),
  recordingSinceMs: z.number().optional(),
  omissions: listOf(z.string()),
})

const schemas = {
  'access-survey': surveySchema,
  'can-enforce': z.object({}),
  profile: serverProfileSchema,
  srvr: z.object({
    text: z.string(),
    risks: listOf(z.string()).optional(),
    failureTolerance: z.number().optional(),
    undoFromMsByGroup: z.record(z.string(), z.number()).nullish(),
  }),
  load: z.object({ nowMs: z.int(), samples: listOf(seriesSampleSchema) }),
  roles: z.object({
    nowMs: z.number(),
    periods: listOf(periodSchema),
    events: eventsSchema.optional().catch(undefined),
  }),
  sessions: z.object({
    sessions: listOf(sessionSchema),
    localCount: z.number(),
    disconnected: listOf(sessionSchema).optional(),
    disconnectedLocalCount: z.number().optional(),
  }),
  'ended-sessions': z.object({ ends: z.array(z.tuple([sessionSchema.shape.id, z.int()])) }),
  'end-reports': z.object({
    nowMs: z.number(),
    wallOffsetMs: z.int(),
    reports: listOf(endReportSchema),
  }),
  'end-session': z.object({ isEnding: z.boolean() }),
  traffic: trafficSchema,
  refusals: z.object({
    refusals: listOf(accessRefusalSchema.omit({ lastAt: true }).extend({ lastAtMs: z.number() })),
    omittedCount: z.int(),
  }),
  'access-review': z.object({
    reviewedZxid: z.number(),
    sessionIds: z.array(sessionSchema.shape.id),
  }),
  'watch-counts': z.object({
    counts: listOf(z.tuple([z.string(), z.int()])),
    next: z.object({ after: sessionSchema.shape.id, skip: z.int() }).nullable(),
    isPartial: z.boolean(),
  }),
}

export type AnswerTo<Question extends MemberQuestion> = z.infer<(typeof schemas)[Question['type']]>

/** The member may be this server. Never rejects. */
export async function askMember<Question extends MemberQuestion>(
  { views }: ServerParts,
  serverId: number,
  question: Question,
): Promise<AnswerTo<Question> | NoAnswer> {
  const answer = await views.diagnosis.members.ask(serverId, question)
  if (typeof answer === 'string') return answer
  const { data } = schemas[question.type].safeParse(answer)
  return (data as AnswerTo<Question> | undefined) ?? 'unsupported'
}

export interface Answers<Question extends MemberQuestion> {
  /** In the order of the members' IDs. */
  readonly answerById: ReadonlyMap<number, AnswerTo<Question>>
  readonly unaskedServerIds: number[]
}

/** Asks every member, including this server, except those in `skippedIds` and those that count as unreachable. */
export async function askMembers<Question extends MemberQuestion>(
  parts: ServerParts,
  question: Question,
  skippedIds: readonly number[] = [],
): Promise<Answers<Question>> {
  const ids = memberIdsOf(parts)
  const answers = await Promise.all(
    ids.map(async (id) =>
      skippedIds.includes(id) || isUnreachable(parts, id)
        ? 'unreachable'
        : await askMember(parts, id, question),
    ),
  )
  const answerById = new Map<number, AnswerTo<Question>>()
  for (const [at, answer] of answers.entries())
    if (typeof answer !== 'string') answerById.set(ids[at]!, answer)
  return { answerById, unaskedServerIds: ids.filter((id) => !answerById.has(id)) }
}
