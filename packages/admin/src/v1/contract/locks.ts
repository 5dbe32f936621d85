/** `GET /v1/locks`: LocksQuery -> LockList. */
import * as z from 'zod'
import { valueSchema } from './nodes.ts'
import { pathSchema, queryInteger, sessionIdSchema } from './scalars.ts'
import { scanSchema } from './search.ts'

export const locksQuerySchema = z.strictObject({
  path: pathSchema.optional().describe('A lock, or a subtree to find locks in. Default: /'),
  limit: queryInteger(1, 200).optional().describe('Default: 100'),
  after: pathSchema.optional().describe('The `next` of the previous page'),
})
export type LocksQuery = z.infer<typeof locksQuerySchema>

export const lockContenderSchema = z.object({
  name: z.string().describe("The name of the contender's node"),
  path: z.string().describe("The path of that node. A semaphore's nodes are not all its children"),
  mode: z.enum(['exclusive', 'shared']),
  layout: z.enum(['curator', 'kazoo']).describe("Quorate's recipes use either layout"),
  sessionId: sessionIdSchema.nullable().describe('Null if the node is unreadable or persistent'),
  createdAtMs: z.number().nullable().describe('Null if the node is unreadable'),
  value: valueSchema.describe('Null if the node is unreadable, or its value exceeds 1 KiB'),
})
export type LockContender = z.infer<typeof lockContenderSchema>

export const lockSchema = z.object({
  path: z.string(),
  recipe: z
    .enum(['mutex', 'read-write-lock', 'semaphore', 'leader-latch', 'unknown'])
    .describe('Elections other than the leader latch have the layout of a mutex'),
  holderCount: z.int(),
  waiterCount: z.int(),
  undecidedCount: z.int(),
  holders: z.array(lockContenderSchema).describe('The first 50'),
  waiters: z.array(lockContenderSchema).describe('The first 50, in queue order'),
  undecided: z
    .array(lockContenderSchema)
    .describe('The first 50 whose nodes do not show whether they hold or wait'),
})
export type Lock = z.infer<typeof lockSchema>

export const lockListSchema = scanSchema.extend({
  visitedCount: z.int().describe('The ephemeral nodes that were examined'),
  deniedCount: z.int().describe('Subtrees with possible locks that the user may not read'),
  locks: z.array(lockSchema),
  next: z.string().nullable().describe('The `after` of the next page, or null on the last one'),
})
export type LockList = z.infer<typeof lockListSchema>
