/** `/v1/partitions`. States, phases and actions are strings, since a later release may add some. */
import * as z from 'zod'
import { pathSchema, queryInteger } from './scalars.ts'

const groupNumberMax = 2 ** 31 - 1
const groupSchema = z.int().min(0).max(groupNumberMax).describe('0 is the root group.')

const load = {
  writesPerSecond: z.number().nullable(),
  nodeCount: z.number().nullable(),
  dataBytes: z.number().nullable(),
}

export const partitionPlaceSchema = z.object({
  unit: z.string(),
  group: groupSchema,
  move: z
    .object({
      from: groupSchema,
      to: groupSchema,
      phase: z.string().describe('copying, committed or aborted'),
      reason: z.string(),
    })
    .nullable(),
  restUntilMs: z
    .number()
    .nullable()
    .describe('Milliseconds since 1970 until which the unit is not moved automatically.'),
})
export type PartitionPlace = z.infer<typeof partitionPlaceSchema>

export const partitionUnitSchema = partitionPlaceSchema.extend(load)
export type PartitionUnit = z.infer<typeof partitionUnitSchema>

export const partitionGroupSchema = z.object({
  id: groupSchema,
  state: z.string().describe('serving, degraded, unavailable, changing or retiring'),
  servers: z.array(z.number()),
  leaderId: z.number().nullable(),
  behind: z.array(z.number()).describe('The servers whose replica is not in sync.'),
  unreachable: z
    .array(z.number())
    .optional()
    .describe('Those of `behind` that are not connected to the leader.'),
  unitCount: z.number(),
  ...load,
})
export type PartitionGroup = z.infer<typeof partitionGroupSchema>

export const partitionDecisionSchema = z.object({
  atMs: z.number().describe('Milliseconds since 1970.'),
  action: z.string().describe('add-group, retire-group, move-unit, move-leader or move-replica'),
  group: groupSchema,
  reason: z.string(),
})
export type PartitionDecision = z.infer<typeof partitionDecisionSchema>

export const partitionsSchema = z.object({
  enabled: z.boolean(),
  patterns: z.array(z.string()),
  groupsSetting: z.union([z.number(), z.literal('auto')]).nullable(),
  replicas: z.number().nullable(),
  groups: z.array(partitionGroupSchema),
  busiestUnits: z.array(partitionUnitSchema),
  moves: z.array(partitionPlaceSchema).describe('At most 100 of the moves in flight.'),
  moveCount: z.number(),
  decisions: z.array(partitionDecisionSchema).describe('Newest first.'),
})
export type Partitions = z.infer<typeof partitionsSchema>

export const partitionUnitsQuerySchema = z.object({
  after: pathSchema.optional().describe('The `next` of the previous page.'),
  limit: queryInteger(1, 1_000).default(100),
  group: queryInteger(0, groupNumberMax).optional(),
})

export const partitionUnitPageSchema = z.object({
  units: z.array(partitionUnitSchema),
  next: z.string().nullable(),
})
export type PartitionUnitPage = z.infer<typeof partitionUnitPageSchema>

export const partitionMoveBodySchema = z.strictObject({ unit: pathSchema, to: groupSchema })
