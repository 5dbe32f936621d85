/** `POST /v1/watch`: WatchBody -> server-sent events. Each event is one `data:` line that holds a WatchEvent. */
import * as z from 'zod'
import { nodeStateSchema } from './nodes.ts'
import { pathSchema } from './scalars.ts'

const watchedPathsMax = 200

export const watchBodySchema = z.strictObject({
  paths: z.array(pathSchema).min(1).max(watchedPathsMax),
})

const watchedNodeSchema = nodeStateSchema.extend({ path: z.string() })

export const nodeChangeSchema = z.enum(['created', 'deleted', 'value', 'children', 'acl'])
export type NodeChange = z.infer<typeof nodeChangeSchema>

export const endEventSchema = z
  .object({ type: z.literal('end'), code: z.string(), message: z.string() })
  .describe('The last event. Open a new stream to continue.')

export const watchEventSchema = z.discriminatedUnion('type', [
  z
    .object({ type: z.literal('ready'), nodes: z.array(watchedNodeSchema) })
    .describe('The first event. Every change after these states is reported.'),
  watchedNodeSchema
    .extend({ type: z.literal('change'), changes: z.array(nodeChangeSchema) })
    .describe('The new state of a node. Changes in quick succession are merged.'),
  endEventSchema,
])
export type WatchEvent = z.infer<typeof watchEventSchema>
