/** `GET /v1/ensemble`: the members of the ensemble, as the answering server knows them. Null means that a value is unknown. */
import * as z from 'zod'

/** `looking`: the server runs but serves no clients. `unreachable`: a connection to it failed. `unknown`: there is no recent evidence. */
export const memberRoleSchema = z.enum([
  'leader',
  'follower',
  'observer',
  'standalone',
  'read-only',
  'looking',
  'unreachable',
  'unknown',
])
export type MemberRole = z.infer<typeof memberRoleSchema>

const ensembleHealthSchema = z
  .enum(['healthy', 'unconfirmed', 'degraded', 'no-quorum'])
  .describe(
    'By the rules of `quorate status`. `unconfirmed`: no problem is known, but the role of some member is unknown.',
  )
export type EnsembleHealth = z.infer<typeof ensembleHealthSchema>

const ledgerSchema = z.object({
  serverIds: z.array(z.number()).describe('The servers that are known to have this history.'),
  lastZxid: z.string().nullable().describe('In hexadecimal with 0x.'),
  since: z.string().nullable().describe('The time of its oldest known transaction, in ISO 8601.'),
  nodeCount: z.number().nullable(),
})

export const ensembleMemberSchema = z.object({
  id: z.number().describe('The server ID; 0 for a standalone server.'),
  isSelf: z.boolean(),
  isVoter: z.boolean(),
  role: memberRoleSchema,
  clientAddress: z.string().nullable().describe('host:port'),
  address: z
    .string()
    .optional()
    .describe('The host in its server line, with the client port if the line has one.'),
  consoleUrl: z.string().nullable().describe('Known only in a local `quorate ensemble`.'),
  zxid: z.string().nullable().describe('The last transaction, in hexadecimal with 0x.'),
  lag: z.number().nullable().describe('Transactions behind the leader.'),
  connections: z.number().nullable(),
  notReady: z
    .string()
    .nullable()
    .describe(
      'The code with which /readyz fails although the member serves, such as JOINING. DISK_STALLED, DAMAGED, DIVERGED and VERIFYING are also given if it does not serve.',
    ),
  dataWarnings: z
    .array(z.string())
    .optional()
    .describe('Its damaged, disputed or diverged replicas. Absent if there are none.'),
  historyConflicts: z
    .array(z.object({ group: z.number(), own: ledgerSchema, other: ledgerSchema }))
    .optional()
    .describe(
      'Its replicas that stay out because other servers have another history. Group 0 is the root group, or the only one. Absent if there are none.',
    ),
  resourceWarnings: z
    .array(z.string())
    .optional()
    .describe('Present if it is short of memory or disk space.'),
  repairWarning: z.string().optional().describe('Present if it has been repaired more than once.'),
  problem: z.string().nullable().describe('Why values of this member are unknown.'),
})
export type EnsembleMember = z.infer<typeof ensembleMemberSchema>

export const ensembleSchema = z.object({
  serverId: z.number().describe('The server that answers.'),
  engine: z.enum(['standalone', 'zab', 'raft', 'paxos']),
  health: ensembleHealthSchema,
  hasQuorum: z.boolean().describe('Whether the answering server is part of a quorum.'),
  leaderId: z.number().nullable(),
  epoch: z.number().nullable(),
  failureTolerance: z
    .number()
    .nullable()
    .describe('How many more servers can fail, counted over all partition groups.'),
  quorumWarnings: z
    .array(z.string())
    .optional()
    .describe(
      'Names the voters that weights or groups make a single point of failure, although there are three or more. Absent if there are none.',
    ),
  unavailableGroups: z.number().describe('Partition groups that the answering server cannot use.'),
  degradedGroups: z
    .number()
    .nullable()
    .describe('Partition groups that lack a replica, or have one that is not in sync.'),
  undoFromMs: z
    .number()
    .nullish()
    .describe(
      'How far back an undo reaches, in ms since 1970. Null if the history is off, and absent if no member reports it.',
    ),
  members: z.array(ensembleMemberSchema),
})
export type Ensemble = z.infer<typeof ensembleSchema>
