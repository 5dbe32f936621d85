/** `GET /v1/jobs`: NodeQuery -> JobList. */
import * as z from 'zod'

export const firingSchema = z.object({
  key: z.string(),
  id: z.string().describe('The process that claimed the firing, by default HOST:PID'),
  outcome: z
    .enum(['succeeded', 'failed', 'skipped', 'running', 'waiting', 'unfinished'])
    .describe("An unfinished firing runs without the job's lock, or its process has died"),
  startedAtMs: z.number().nullable().describe('Null if a client of release 0.9.0 claimed it'),
  durationMs: z.number().nullable(),
  attempts: z.number().nullable(),
  reason: z.string().nullable().describe('Why it has failed'),
})
export type Firing = z.infer<typeof firingSchema>

export const jobSchema = z.object({
  path: z.string(),
  problem: z.enum(['denied', 'invalid']).nullable().describe('Why the firings are unknown'),
  firings: z.array(firingSchema).describe('Newest first'),
})
export type Job = z.infer<typeof jobSchema>

export const jobListSchema = z.object({
  isJob: z.boolean().describe('If false, `jobs` are children, and have only their last firing'),
  jobs: z.array(jobSchema),
  visitedCount: z.int(),
  deniedCount: z.int().describe('Children that the user may not read'),
  isPartial: z.boolean().describe('Whether there are too many children to examine them all'),
})
export type JobList = z.infer<typeof jobListSchema>
