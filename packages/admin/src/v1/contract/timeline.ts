/**
 * `GET /v1/timeline`: what the members have recorded since they started, merged and oldest first. It can therefore begin before `since`,
 * the start of the answering server. Times are milliseconds since 1970.
 */
import * as z from 'zod'
import { memberRoleSchema } from './ensemble.ts'
import { undoTargetSchema } from './undo.ts'

export const roleSpanSchema = z.object({
  serverId: z.number(),
  role: memberRoleSchema,
  from: z.number(),
  to: z.number().nullable().describe('Null for the current role.'),
  isBeforeStart: z
    .boolean()
    .optional()
    .describe(
      'True if an unreachable member has not been seen running yet, so that this is not an outage.',
    ),
})
export type RoleSpan = z.infer<typeof roleSpanSchema>

/** A period without a leader. If `epoch` equals `previousEpoch`, a server rejoined the same leader. */
export const electionSchema = z.object({
  startedAt: z.number(),
  durationMs: z.number().nullable().describe('Until the server served again; null until then.'),
  cause: z.string().describe('STARTUP, UNKNOWN, or a log code such as LEADER_LOST.'),
  reason: z.string(),
  previousLeaderId: z.number().nullable(),
  previousEpoch: z.number().nullable(),
  leaderId: z.number().nullable(),
  epoch: z.number().nullable(),
})
export type Election = z.infer<typeof electionSchema>

const timelineElectionSchema = electionSchema.extend({
  serverId: z.number().optional().describe('Set if only this member was without a leader.'),
})
export type TimelineElection = z.infer<typeof timelineElectionSchema>

export const membershipChangeSchema = z.object({
  at: z.number(),
  version: z.string().describe('The zxid of the new configuration.'),
  added: z.array(z.number()),
  removed: z.array(z.number()),
  changed: z.array(z.number()).describe('Members with a new role or address.'),
})
export type MembershipChange = z.infer<typeof membershipChangeSchema>

export const stallSchema = z.object({
  kind: z.enum(['fsync', 'event-loop']),
  startedAt: z.number(),
  durationMs: z.number(),
})
export type Stall = z.infer<typeof stallSchema>

export const largeDeleteSchema = z.object({
  path: z.string().describe('The deepest path at or above all deleted nodes.'),
  count: z.number(),
  startedAt: z.number(),
  durationMs: z.number(),
  target: undoTargetSchema,
  session: z.string().nullable().describe('Null without the ADMIN permission on the nodes.'),
})
export type LargeDelete = z.infer<typeof largeDeleteSchema>

/** One `quorate history --forget`. It has hidden the values that were replaced or deleted in a subtree up to then. */
export const forgottenSubtreeSchema = z.object({
  at: z.number(),
  zxid: z.string().nullable().describe('Null with partitions, where each group has its own.'),
  path: z.string().describe('The top of the subtree, or an ancestor that the user may see.'),
  isExact: z.boolean().describe('False if `path` is an ancestor.'),
})
export type ForgottenSubtree = z.infer<typeof forgottenSubtreeSchema>

const addressSpanSchema = z.object({
  serverId: z.number(),
  address: z.string().describe('The host in its server line, with the client port if it has one.'),
  to: z.number().nullable().describe('When the line was changed or removed; otherwise null.'),
})

const timelineMemberSchema = z.object({
  id: z.number(),
  startedAt: z.number().nullable().describe('Its last known start, at which its record begins.'),
  stalls: z.array(stallSchema),
  problem: z
    .string()
    .nullable()
    .describe('Why its record is missing or ends early: unreachable, silent or unsupported.'),
})

export const timelineSchema = z.object({
  serverId: z.number().describe('The server that answers.'),
  since: z.number(),
  now: z.number(),
  roles: z.array(roleSpanSchema),
  elections: z.array(timelineElectionSchema),
  membershipChanges: z.array(membershipChangeSchema),
  stalls: z.array(stallSchema).describe('Those of the answering server.'),
  members: z.array(timelineMemberSchema).optional(),
  addresses: z.array(addressSpanSchema).optional(),
  deletes: z.array(largeDeleteSchema).optional(),
  forgotten: z.array(forgottenSubtreeSchema).optional(),
  needsLogin: z
    .boolean()
    .optional()
    .describe('True if `deletes` and `forgotten` are empty for lack of a verified login.'),
})
export type Timeline = z.infer<typeof timelineSchema>
