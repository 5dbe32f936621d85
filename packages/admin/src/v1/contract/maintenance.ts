/** `/v1/leader/transfer`, `/v1/drain` and `/v1/reload`: planned maintenance. */
import * as z from 'zod'

export const transferBodySchema = z
  .strictObject({
    to: z.int().min(0).optional().describe('The server ID. Default: the leader chooses.'),
  })
  .nullish()

export const transferSchema = z.object({
  from: z.number().describe('The previous leader. It equals `to` if that server already led.'),
  to: z.number(),
  durationMs: z.number(),
})

export const drainQuerySchema = z.object({ serverId: z.coerce.number().int().optional() })
export type DrainQuery = z.infer<typeof drainQuerySchema>

export const drainBodySchema = z
  .strictObject({
    force: z
      .boolean()
      .optional()
      .describe('Drain even if stopping the server would lose a quorum.'),
  })
  .nullish()

export const drainSchema = z.object({
  serverId: z.number().describe('The server that answers; 0 for a standalone server.'),
  address: z
    .string()
    .optional()
    .describe('The host in its server line, with the client port if the line has one.'),
  state: z.enum(['active', 'draining', 'drained']),
  clientCount: z.number().describe('Network connections that have a session.'),
  ledGroups: z
    .array(z.number())
    .readonly()
    .describe('In a drain, the groups that the server still leads. 0 is the root group.'),
  warning: z.string().nullable().describe('The warning that `force` overrode.'),
})
export type Drain = z.infer<typeof drainSchema>

const settingChangesSchema = z
  .array(z.object({ key: z.string(), from: z.string().nullable(), to: z.string().nullable() }))
  .readonly()

export const reloadOutcomeSchema = z.object({
  applied: settingChangesSchema,
  needsRestart: settingChangesSchema,
  warnings: z.array(z.string()).readonly(),
  error: z.object({ code: z.string(), message: z.string() }).nullable(),
})

export const reloadSchema = z.object({
  serverId: drainSchema.shape.serverId,
  servers: z.array(
    z.object({ id: z.number(), address: drainSchema.shape.address, ...reloadOutcomeSchema.shape }),
  ),
})
export type Reload = z.infer<typeof reloadSchema>
