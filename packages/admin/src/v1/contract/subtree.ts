/**
 * Subtrees in the format of `quorate export`.
 *
 *     GET  /v1/export  ExportQuery        -> the file, with its counts in headers
 *     POST /v1/import  ImportQuery, file  -> Import
 */
import * as z from 'zod'
import { pathSchema, queryBoolean } from './scalars.ts'
import { nodesSchema } from './undo.ts'

/** The commands have no such limit. */
export const subtreeBytesMax: number = 32 * 1_048_576

export const exportQuerySchema = z.strictObject({
  path: pathSchema,
  acls: queryBoolean.optional().describe('Default: true'),
  skipUnreadable: queryBoolean
    .optional()
    .describe('Leaves out the subtrees that the user may not read, with a warning.'),
})
export type ExportQuery = z.infer<typeof exportQuerySchema>

export const importQuerySchema = z.strictObject({
  path: pathSchema.describe('The new path of the exported subtree. Its parent must exist.'),
  existing: z.enum(['fail', 'skip', 'overwrite']).optional().describe('Default: fail'),
  preview: queryBoolean.optional().describe('Compares the file with the tree, and writes nothing.'),
  plan: z
    .string()
    .max(64)
    .optional()
    .describe('The `plan` of a preview. The import fails unless it makes exactly those changes.'),
})
export type ImportQuery = z.infer<typeof importQuerySchema>

export const importSchema = z
  .object({
    nodeCount: z.int(),
    valueBytes: z.int(),
    created: nodesSchema,
    different: nodesSchema.describe('The existing nodes that differ. The note says in what.'),
    unchangedCount: z.int(),
    openCount: z.int().describe('The new nodes without an ACL in the file, which are open to all.'),
    refused: nodesSchema.describe(
      'The nodes that keep the import from succeeding. The note says why.',
    ),
    warnings: z.array(z.string()),
    plan: z
      .string()
      .describe('Identifies the file, the changes and the state of the changed nodes.'),
  })
  .describe('Compares the file with the tree before the import.')
export type Import = z.infer<typeof importSchema>
