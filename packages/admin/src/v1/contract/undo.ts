/** `/v1/undo`: the preview and the undo of one run of deletes. */
import * as z from 'zod'
import { pathSchema, queryBoolean, queryInteger, zxidSchema } from './scalars.ts'

export const undoTargetSchema = z
  .object({ toZxid: zxidSchema, toTime: z.number() })
  .describe('Selects exactly this run in `/v1/undo`.')

export const undoQuerySchema = z.object({
  path: pathSchema,
  toZxid: zxidSchema.optional(),
  toTime: queryInteger(0, 8e15).optional(),
  partial: queryBoolean.optional().describe('Restores the rest if some values are gone.'),
})
export type UndoQuery = z.infer<typeof undoQuerySchema>

export const nodesSchema = z.object({
  count: z.number(),
  first: z.array(z.object({ path: z.string(), note: z.string().optional() })),
})
export type NodeList = z.infer<typeof nodesSchema>

const clientSchema = z.object({
  session: z.string(),
  address: z.string().optional(),
  identities: z.array(z.string()).readonly(),
})

export const undoSchema = z.object({
  target: undoTargetSchema,
  startedAt: z.number(),
  nodeCount: z.number(),
  valueBytes: z.number(),
  clients: z.array(clientSchema).readonly(),
  restored: nodesSchema,
  conflicts: nodesSchema.describe('The note is the reason.'),
  ephemerals: nodesSchema.describe('The note is the session that must register again.'),
  lost: nodesSchema.describe('The nodes whose values this server lacks.'),
  forgotten: nodesSchema.describe('Those of `lost` whose values were forgotten.'),
  warnings: z.array(z.string()).readonly(),
  command: z.string().describe('The same preview on the command line.'),
})
export type Undo = z.infer<typeof undoSchema>
