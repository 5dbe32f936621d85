/**
 * The load of this server or of the ensemble over the last five minutes, for live charts.
 *
 *     GET /v1/series?since=TIME&scope=ensemble
 */
import * as z from 'zod'

/** The upper bound of a histogram bucket, from 1 ms to one minute. */
const latencyMs = z.number().nullable()

export const seriesSampleSchema = z.object({
  time: z.int().describe('The end of the interval, in milliseconds since 1970'),
  readsPerSecond: z.number().describe('Read requests answered per second, without pings'),
  writesPerSecond: z.number().describe('Write requests answered per second'),
  latencyP50Ms: latencyMs.describe(
    'Half of the requests took at most this long; null without requests',
  ),
  latencyP99Ms: latencyMs.describe(
    '99% of the requests took at most this long; null without requests',
  ),
  connections: z.int().describe('Client connections'),
  sessions: z.int().nullable().describe('Sessions of the ensemble; null while not serving'),
  nodes: z.int().nullable().describe('Nodes in the tree; null while not serving'),
  watches: z.int().nullable().describe('Watches; null while not serving'),
})

const memberLoadSchema = z.object({
  id: z.number(),
  load: seriesSampleSchema.nullable().describe('Its part of the newest sample, if it is known'),
  problem: z
    .enum(['unreachable', 'unsupported', 'silent'])
    .nullable()
    .describe(
      'Why the member is left out: its quorum port is closed (as on an Apache ZooKeeper follower), it does not report its load, or it did not answer in time',
    ),
})

export const seriesSchema = z.object({
  intervalMs: z.int().describe('The time between samples, unless the server stalls'),
  samples: z.array(seriesSampleSchema).describe('Oldest first'),
  members: z.array(memberLoadSchema).optional().describe('Present with scope=ensemble'),
})

export const seriesQuerySchema = z.object({
  since: z
    .string()
    .regex(/^\d{1,15}$/, 'expected milliseconds since 1970')
    .transform(Number)
    .optional()
    .describe('Return only the samples after this time'),
  scope: z
    .enum(['server', 'ensemble'])
    .optional()
    .describe('`ensemble` adds up all members that answer. Default: `server`'),
})

export type SeriesSample = z.infer<typeof seriesSampleSchema>
export type MemberLoad = z.infer<typeof memberLoadSchema>
export type Series = z.infer<typeof seriesSchema>
