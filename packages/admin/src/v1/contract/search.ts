/** `GET /v1/search`: SearchQuery -> SearchResult. */
import * as z from 'zod'
import { pathSchema, queryInteger } from './scalars.ts'

/** How much of a subtree a bounded scan has covered. */
export const scanSchema = z.object({
  visitedCount: z.int(),
  deniedCount: z.int().describe('Nodes that the user may not read. Their subtrees are skipped.'),
  stoppedBy: z
    .enum(['results', 'nodes', 'time'])
    .nullable()
    .describe('The limit that ended the scan, or null if the scan is complete'),
})
export type Scan = z.infer<typeof scanSchema>

export const searchQuerySchema = z.strictObject({
  path: pathSchema.optional().describe('The root of the subtree to search. Default: /'),
  text: z.string().min(1).max(256).describe('The text to find, in any case'),
  in: z.enum(['names', 'values', 'both']).optional().describe('Default: names'),
  limit: queryInteger(1, 1000).optional().describe('Default: 100'),
})
export type SearchQuery = z.infer<typeof searchQuerySchema>

export const searchMatchSchema = z.object({
  path: z.string(),
  in: z.enum(['name', 'value']),
  excerpt: z.string().nullable().describe('The text around a match in the value'),
})
export type SearchMatch = z.infer<typeof searchMatchSchema>

export const searchResultSchema = scanSchema.extend({ matches: z.array(searchMatchSchema) })
export type SearchResult = z.infer<typeof searchResultSchema>
