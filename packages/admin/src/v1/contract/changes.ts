/**
 * The change stream, and the history of a node.
 *
 *     GET /v1/changes  ChangesQuery -> server-sent events. The data of each is a ChangeEvent, and its ID is the cursor.
 *     GET /v1/history  HistoryQuery -> NodeHistory
 */
import * as z from 'zod'
import { statSchema, valueSchema } from './nodes.ts'
import { pathSchema, queryBoolean, queryInteger, sessionIdSchema, zxidSchema } from './scalars.ts'
import { endEventSchema } from './watch.ts'

const historyEntriesPerPageMax = 1000

const changeTypes = ['created', 'changed', 'deleted', 'acl'] as const
const cursorSchema = z.string().describe('Continues after this event, on any server')

export const changesQuerySchema = z.strictObject({
  path: pathSchema,
  recursive: queryBoolean.optional().describe('Includes all descendants'),
  initial: queryBoolean.optional().describe('Without a cursor, starts with a listing of the nodes'),
  from: z.string().optional().describe('The cursor to continue after. Default: the present'),
})
export type ChangesQuery = z.infer<typeof changesQuerySchema>

export const changesHeadersSchema = z.looseObject({
  'last-event-id': z.string().optional().describe('A cursor. It takes precedence over `from`.'),
})

const statFieldsSchema = statSchema.omit({ ctime: true, mtime: true }).extend({
  ctimeMs: z.number(),
  mtimeMs: z.number(),
  ephemeralOwner: sessionIdSchema.describe('0x0 unless the node is ephemeral'),
})

export const changeEventSchema = z.discriminatedUnion('type', [
  z
    .object({
      type: z.enum(['initial', ...changeTypes]),
      path: z.string(),
      value: z.string().nullable().optional().describe('Text, or null for a node without data'),
      valueBase64: z.string().optional().describe('Replaces `value` if the data is not text'),
      cursor: cursorSchema,
      zxid: zxidSchema,
      endsTransaction: z.boolean(),
      unreadable: z.literal(true).optional().describe('Replaces the value and the Stat'),
      forgotten: z.literal(true).optional().describe('With `unreadable`: the value was forgotten'),
      ...statFieldsSchema.partial().shape,
    })
    .describe('A change or a listed node, with the fields of `quorate watch --json`'),
  z
    .object({ type: z.enum(['ready', 'progress']), path: z.string(), cursor: cursorSchema })
    .describe('The end of the listing, or the latest cursor of an idle stream'),
  endEventSchema,
])
export type ChangeEvent = z.infer<typeof changeEventSchema>

export const historyQuerySchema = z.strictObject({
  path: pathSchema,
  before: z.string().optional().describe('The `next` of the previous page'),
  limit: queryInteger(1, historyEntriesPerPageMax).optional().describe('Default: 50'),
})
export type HistoryQuery = z.infer<typeof historyQuerySchema>

export const historyEntrySchema = z.object({
  type: z
    .enum(['existing', ...changeTypes])
    .describe('`existing` is the state before the first retained change'),
  zxid: zxidSchema,
  timeMs: z.number().describe('Milliseconds since 1970'),
  value: valueSchema
    .optional()
    .describe('Absent for a deletion, and if the value is not readable or was not retained'),
  forgotten: z.literal(true).optional().describe('The value was forgotten'),
  stat: statSchema
    .nullable()
    .describe('After the change, or before a deletion. Null if not readable.'),
  sessionId: sessionIdSchema
    .nullable()
    .describe('Null if there was none, it is unknown, or the user lacks the admin permission'),
  address: z.string().nullable().describe('Of the client that made the change'),
  identities: z.array(z.string()).describe('Of that client, such as digest:alice'),
})
export type HistoryEntry = z.infer<typeof historyEntrySchema>

export const nodeHistorySchema = z.object({
  path: z.string(),
  entries: z.array(historyEntrySchema).describe('Newest first'),
  next: z
    .string()
    .nullable()
    .describe('The value of `before` for the next page, which may be empty'),
  beginsAt: z
    .object({ zxid: zxidSchema, timeMs: z.number() })
    .describe('All changes after this are retained. It is final in the last page.'),
})
export type NodeHistory = z.infer<typeof nodeHistorySchema>
