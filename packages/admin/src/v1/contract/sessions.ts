/** `/v1/sessions` and `/v1/sessions/{id}`. Times are milliseconds since 1970. Null means that a value is unknown. */
import * as z from 'zod'
import { electionSchema, stallSchema } from './timeline.ts'

export const sessionEndCauseSchema = z.enum([
  'closed-by-client',
  'ended-by-administrator',
  'client-silent',
  'client-not-reading',
  'connection-lost',
  'disconnected-by-server',
  'not-resumed',
  'server-stalled',
  'contact-too-late',
  'unknown',
])
export type SessionEndCause = z.infer<typeof sessionEndCauseSchema>

export const sessionEndSchema = z.object({
  at: z.number().describe('When the members learned of the end.'),
  cause: sessionEndCauseSchema,
  explanation: z.string(),
  askServerId: z.number().nullable().describe('Another server that knows more.'),
  recordedByServerId: z
    .number()
    .optional()
    .describe('The member whose record has the cause, the elections and the stalls.'),
  elections: z.array(electionSchema).describe('Between the last contact and the end.'),
  stalls: z.array(stallSchema).describe('Between the last contact and the end.'),
})
export type SessionEnd = z.infer<typeof sessionEndSchema>

export const sessionSchema = z.object({
  id: z.string().describe('Hexadecimal with 0x.'),
  state: z
    .enum(['connected', 'not-connected-here', 'expired', 'closed', 'ended'])
    .describe('`ended`: the server does not know whether the session expired or was closed.'),
  timeoutMs: z.number(),
  isLocal: z.boolean(),
  serverId: z
    .number()
    .nullable()
    .optional()
    .describe('The member that a live session is connected to, or that an ended one last used.'),
  clientAddress: z
    .string()
    .nullable()
    .describe('Of its open connection, or else of its last one that a member knows.'),
  user: z
    .string()
    .optional()
    .describe('The stored user of that connection, as `user:NAME`. Only an administrator sees it.'),
  identities: z
    .array(z.string())
    .optional()
    .describe('Its logins, such as `digest:NAME`, if it has any. Only an administrator sees them.'),
  isConsole: z
    .boolean()
    .optional()
    .describe('True if an admin server has opened it for a user of the console or the HTTP API.'),
  lastContactAt: z.number().nullable(),
  ephemeralCount: z.number().nullable().describe('For an ended session, the nodes deleted.'),
  watchCount: z.number().nullable().describe('Known while the session is connected.'),
  end: sessionEndSchema.nullable().describe('Null while the session is live.'),
})
export type Session = z.infer<typeof sessionSchema>

export const sessionsQuerySchema = z.object({
  state: z.enum(['live', 'expired', 'ended']).default('live').describe('`ended` includes expired.'),
  search: z
    .string()
    .min(1)
    .max(1_024)
    .optional()
    .describe(
      'A part of the ID, address or identities, or a path at or below which a live session has an ephemeral node.',
    ),
  limit: z.coerce.number().int().min(1).max(1_000).default(100),
  after: z
    .string()
    .regex(/^(0x[\da-f]{1,16}|\d{1,15}(-0x[\da-f]{1,16})?)$/)
    .optional()
    .describe('The `next` of the previous page.'),
})

const unaskedServerIds = z
  .array(z.number())
  .optional()
  .describe('The members that did not report their sessions.')

/** Live sessions are ordered by ID, and ended ones newest first. */
export const sessionPageSchema = z.object({
  serverId: z.number().describe('The server that answers.'),
  total: z.number(),
  sessions: z.array(sessionSchema),
  next: z.string().nullable(),
  isPartial: z
    .boolean()
    .optional()
    .describe('Present after a search. True if it could not cover all sessions or nodes.'),
  unaskedServerIds,
})
export type SessionPage = z.infer<typeof sessionPageSchema>

export const sessionParamsSchema = z.object({ id: z.string().regex(/^0x[\da-fA-F]{1,16}$/) })

export const sessionWatchSchema = z.object({
  path: z.string(),
  kind: z.enum(['data', 'child', 'persistent', 'recursive']),
})
export type SessionWatch = z.infer<typeof sessionWatchSchema>

/**
 * The lists are shorter than the counts if there are more than 1,000 entries, or if the user may not see some paths.
 * Only the server with the connection lists the watches.
 */
export const sessionDetailSchema = sessionSchema.extend({
  ephemerals: z.array(z.string()),
  watches: z.array(sessionWatchSchema),
  isPartitioned: z.boolean().optional().describe('True on a partitioned server.'),
  unaskedServerIds,
})
export type SessionDetail = z.infer<typeof sessionDetailSchema>
