/**
 * `GET /v1/access` -> Access. `GET /v1/access/report` -> AccessReport. Every change returns AccessChange, and DELETE takes a query:
 *
 * - `PUT /v1/access/mode`: ModeSetting
 * - `/v1/access/users`: POST NewUser, PATCH UserChange, DELETE UserRemoval
 * - `/v1/access/grants`: PUT GrantSetting, DELETE GrantKey
 * - `/v1/access/revocations`: PUT Revocation, DELETE RevocationKey
 *
 * Each input also takes `dryRun`.
 */
import * as z from 'zod'
import { queryBoolean, sessionIdSchema } from './scalars.ts'

const mode = z.enum(['off', 'report', 'enforce'])
export type AccessMode = z.infer<typeof mode>

export const modeSettingSchema = z.strictObject({ mode })

const name = z.string()
const roles = z.array(z.string())
const password = z.string().min(1).max(1_024).optional().describe('Generated if it is left out')

export const newUserSchema = z.strictObject({ name, password, roles: roles.default([]) })

const keepOldMs = z.int().min(0).max(31_536_000_000).describe('How long the old one stays valid')

export const userChangeSchema = z.strictObject({
  name,
  roles: roles.optional().describe('Replaces the roles'),
  replacesRoles: roles.optional().describe('The change is refused if the user has other roles'),
  rotation: z.strictObject({ password, keepOldMs: keepOldMs.default(0) }).optional(),
})

export const userRemovalSchema = z.strictObject({ name, endSessions: queryBoolean.default(false) })

export const grantKeySchema = z.strictObject({
  subject: z
    .string()
    .describe('[user:]NAME, role:NAME, x509:SUBJECT, sasl:PRINCIPAL, ip:RANGE or everyone'),
  path: z.string().describe('The root of the subtree'),
})
export type GrantKey = z.infer<typeof grantKeySchema>

export const accessGrantSchema = grantKeySchema.extend({ allow: z.enum(['read', 'write']) })
export type AccessGrant = z.infer<typeof accessGrantSchema>

export const grantSettingSchema = accessGrantSchema.extend({
  replaces: accessGrantSchema
    .nullish()
    .describe('The grant that is changed, as it was listed. With null, no access is taken away.'),
})

export const revocationKeySchema = z.strictObject({
  subject: z.string().describe('[user:]NAME, x509:SUBJECT or sasl:PRINCIPAL'),
})

export const revocationSchema = revocationKeySchema.extend({
  endSessions: z.boolean().default(false),
})

const accessUserSchema = z.object({
  name,
  roles,
  isRevoked: z.boolean(),
  oldPasswordUntil: z.iso.datetime().nullable().describe('Null unless a rotation is in progress'),
})
export type AccessUser = z.infer<typeof accessUserSchema>

export const accessSchema = z.object({
  mode,
  users: z.array(accessUserSchema),
  grants: z.array(accessGrantSchema),
  revocations: z.array(z.string()).describe('The subjects that cannot log in'),
})
export type Access = z.infer<typeof accessSchema>

export const affectedClientSchema = z.object({
  sessionId: sessionIdSchema,
  address: z.string(),
  subject: z.string().describe('Its most specific identity'),
  serverId: z.int().nullable().describe('Null if the session is between connections'),
  effect: z
    .enum(['disconnected', 'expiring', 'relogin', 'denied'])
    .describe(
      'Its login ends now, ends with the old password, or must be repeated; or it lacks a grant',
    ),
  ephemeralCount: z.int().describe('The ephemeral nodes that it can no longer use'),
  watchCount: z.int().describe('The watches that it can no longer use'),
  paths: z.array(z.string()).describe('Some of the nodes that it can no longer use'),
})
export type AffectedClient = z.infer<typeof affectedClientSchema>

const accessImpactSchema = z.object({
  clients: z.array(affectedClientSchema).describe('At most 1,000, owners of ephemeral nodes first'),
  clientCount: z.int(),
  gaps: z.array(z.string()).describe('Why the list may be incomplete'),
})
export type AccessImpact = z.infer<typeof accessImpactSchema>

export const accessChangeSchema = z.object({
  message: z.string().describe('What has changed'),
  warnings: z.array(z.string()),
  password: z.string().optional().describe('A generated password. It is never shown again.'),
  endedSessionCount: z.int().optional(),
  impact: accessImpactSchema.optional().describe('Left out if a real change affects no client'),
  undo: z
    .array(z.string())
    .optional()
    .describe('If clients are affected: the commands that undo the change'),
})
export type AccessChange = z.infer<typeof accessChangeSchema>

export const accessRefusalSchema = z.object({
  subject: z.string().describe('As in a grant, or digest:NAME for a name that is not a user'),
  path: z.string().startsWith('/').describe('The node, or a node above it'),
  need: z
    .enum(['probe', 'parent', 'read', 'write'])
    .describe('probe checks whether the node exists, and parent creates it empty'),
  count: z.int(),
  lastAt: z.iso.datetime(),
  holds: z
    .enum(['ephemeral', 'watch'])
    .optional()
    .describe('What sessions hold now. Left out for recorded requests.'),
})
export type AccessRefusal = z.infer<typeof accessRefusalSchema>

const grantProposalSchema = accessGrantSchema.extend({
  missingUser: z.string().optional().describe('Add this user first, with its present password'),
  warning: z.string().optional().describe('Why the grant may allow too much, or cannot be added'),
  note: z.string().optional().describe('What the proposal assumes'),
})
export type GrantProposal = z.infer<typeof grantProposalSchema>

export const accessReportSchema = z.object({
  mode,
  refusals: z.array(accessRefusalSchema).describe('Without those that the present grants allow'),
  proposals: z.array(grantProposalSchema),
  omittedCount: z.int().describe('Refused requests that did not fit into the list'),
  unaskedServerIds: z.array(z.int()).describe('Members whose refusals are missing'),
  coverage: z
    .array(z.object({ serverId: z.int(), since: z.iso.datetime().nullable() }))
    .optional()
    .describe('Since when each member has recorded requests'),
  impact: accessImpactSchema.optional().describe('The live clients that lack a grant'),
  openRisks: z
    .array(z.object({ code: z.string(), message: z.string(), serverIds: z.array(z.int()) }))
    .optional()
    .describe('What defeats the grants'),
})
export type AccessReport = z.infer<typeof accessReportSchema>
