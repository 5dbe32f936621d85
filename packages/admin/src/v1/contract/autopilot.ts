/** `GET /v1/autopilot`, and the answer to the word `auto`. States and actions are strings, since a later release may add some. */
import * as z from 'zod'

/** The range of a JavaScript date. */
const timeMsMax = 8.64e15

export const autopilotMemberSchema = z.object({
  id: z.number(),
  isVoter: z.boolean(),
  zone: z.string().nullable(),
  state: z.string().describe('joining, active or leaving'),
  isHealthy: z.boolean().nullable().describe('Connected to the leader and caught up.'),
  forMs: z.number().nullable().describe('How long this leader has seen that value of isHealthy.'),
})
export type AutopilotMember = z.infer<typeof autopilotMemberSchema>

export const autopilotDecisionSchema = z.object({
  time: z.number().min(-timeMsMax).max(timeMsMax).describe('Milliseconds since 1970.'),
  action: z.string().describe('join, leave, promote, demote, remove, transfer or scale'),
  serverId: z.number().nullable().describe('Null for scale.'),
  reason: z.string(),
})
export type AutopilotDecision = z.infer<typeof autopilotDecisionSchema>

export const autopilotSchema = z.object({
  enabled: z.boolean(),
  isFromLeader: z.boolean().describe('Only the leader knows health and failure tolerance.'),
  state: z
    .string()
    .describe(
      'steady, changing, disabled, standby, failed, or what autopilot waits for, such as no-spare.',
    ),
  reason: z.string(),
  clusterId: z.string().nullable(),
  targetVoters: z.number().nullable(),
  failureTolerance: z
    .number()
    .nullable()
    .describe('How many more servers can fail, counted over all partition groups.'),
  wantedObservers: z.number().nullable().describe('Null unless scaling with load is on.'),
  members: z.array(autopilotMemberSchema),
  decisions: z.array(autopilotDecisionSchema).describe('Newest first.'),
})
export type Autopilot = z.infer<typeof autopilotSchema>
