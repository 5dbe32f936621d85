/** `GET /v1/traffic`: TrafficQuery -> Traffic. `/v1/limits`: LimitChange, LimitSubject -> LimitList. */
import * as z from 'zod'
import { queryInteger, sessionIdSchema } from './scalars.ts'

export const trafficQuerySchema = z.strictObject({
  sort: z.enum(['requests', 'bytes', 'events', 'time']).default('time'),
  limit: queryInteger(1, 50).default(20).describe('The most clients, and the most paths'),
})
export type TrafficQuery = z.infer<typeof trafficQuerySchema>

const ratesSchema = z.object({
  requestsPerSecond: z.number(),
  bytesPerSecond: z.number().describe('Of requests, replies and events'),
  eventsPerSecond: z.number().describe('Watch events'),
  timeMsPerSecond: z.number().describe('Server time, estimated from the messages'),
})
export type TrafficRates = z.infer<typeof ratesSchema>

const unaskedServerIds = z.array(z.int()).describe('Members whose traffic is missing')

const busyClientSchema = ratesSchema.extend({
  serverId: z.int(),
  sessionId: sessionIdSchema.nullable().describe("Null for a client's closed connections"),
  address: z.string(),
  port: z.int().nullable(),
  identities: z.array(z.string()).describe('Empty unless the user is an administrator'),
  name: z.string().nullable().describe('The name that a Quorate client has given itself'),
  connectsPerSecond: z.number(),
  watches: z.int(),
  path: z.string().nullable().describe("The prefix that has most of the client's traffic"),
  limit: z.string().nullable().describe('The last limit that the client exceeded'),
})
export type BusyClient = z.infer<typeof busyClientSchema>

const busyPathSchema = ratesSchema
  .extend({ path: z.string() })
  .describe('The traffic at and below a path, without that of busy paths below it')
export type BusyPath = z.infer<typeof busyPathSchema>

export const trafficSchema = z.object({
  total: ratesSchema,
  clients: z.array(busyClientSchema),
  paths: z.array(busyPathSchema),
  isRedacted: z.boolean().describe('Identities are hidden, and paths may be shortened.'),
  unaskedServerIds,
})
export type Traffic = z.infer<typeof trafficSchema>

export const limitSubjectSchema = z.strictObject({
  kind: z.enum(['identity', 'address', 'path']),
  subject: z.string().describe('Such as digest:alice, 10.1.0.0/16 or /jobs'),
})
export type LimitSubject = z.infer<typeof limitSubjectSchema>

export const limitSettingSchema = limitSubjectSchema.extend({
  requestsPerSecond: z.int().optional(),
  bytesPerSecond: z.int().optional(),
  sessions: z.int().optional(),
  watches: z.int().optional().describe('For each session'),
  valueBytes: z.int().optional().describe('For each value'),
  isReportOnly: z.boolean().default(false),
})
export type LimitSetting = z.infer<typeof limitSettingSchema>

export const limitChangeSchema = limitSettingSchema.extend({
  replaces: limitSettingSchema
    .nullish()
    .describe('The limit that is changed, as it was listed. With null, none is replaced.'),
})

export const storedLimitSchema = limitSettingSchema.extend({
  replaced: limitSettingSchema.optional().describe('The earlier limit'),
  warning: z.string().optional().describe('Why the limit may match nothing'),
})

const limitInUseSchema = limitSettingSchema.extend({
  matchedPerSecond: z.number(),
  delayedPerSecond: z.number(),
  refusedPerSecond: z.number(),
})
export type LimitInUse = z.infer<typeof limitInUseSchema>

export const limitListSchema = z.object({ limits: z.array(limitInUseSchema), unaskedServerIds })
export type LimitList = z.infer<typeof limitListSchema>
