/** `GET /v1/usage`: TreeUsageQuery -> TreeUsage. */
import * as z from 'zod'
import { pathSchema, queryInteger } from './scalars.ts'
import { scanSchema } from './search.ts'

export const treeUsageQuerySchema = z.strictObject({
  path: pathSchema.default('/'),
  depth: queryInteger(0, 16).default(2).describe('The levels below the path that are listed'),
  sort: z.enum(['nodes', 'bytes', 'ephemerals', 'watches', 'stale']).default('nodes'),
  limit: queryInteger(1, 1000).default(40).describe('Only the largest subtrees are listed.'),
  staleMs: queryInteger(0, Number.MAX_SAFE_INTEGER)
    .default(7 * 86_400_000)
    .describe('The age from which a node is stale'),
  durationMs: queryInteger(1, 3_600_000).default(20_000).describe('The time limit of the scan'),
})
export type TreeUsageQuery = z.infer<typeof treeUsageQuerySchema>

/** Totals of a node and all its descendants. */
export const subtreeUsageSchema = z.object({
  path: z.string(),
  depth: z.int().describe('0 for the requested path'),
  childCount: z.int().describe('Of the node itself'),
  nodes: z.int(),
  bytes: z.int().describe('Of the values'),
  ephemerals: z.int(),
  watches: z.int().describe('On all members, including watches on absent nodes'),
  stale: z.int().describe('Persistent nodes without children whose value is older than staleMs'),
  changedAtMs: z.number().describe('The last creation or change of a value'),
})
export type SubtreeUsage = z.infer<typeof subtreeUsageSchema>

export const treeUsageSchema = scanSchema.extend({
  nowMs: z.number(),
  subtrees: z.array(subtreeUsageSchema).describe('In pre-order, with the largest sibling first'),
  omittedCount: z.int().describe('Subtrees within the depth that exceeded the limit'),
  unaskedServerIds: z.array(z.int()).describe('Members whose watches are missing'),
  areWatchesPartial: z.boolean().describe('There were too many watches to count them all.'),
})
export type TreeUsage = z.infer<typeof treeUsageSchema>
