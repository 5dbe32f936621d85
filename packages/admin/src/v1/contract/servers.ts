/** `GET /v1/servers`: what each member says about itself. Null means that a value is unknown. */
import * as z from 'zod'

export const serverProfileSchema = z.object({
  version: z.string(),
  hostName: z.string(),
  runtime: z.string(),
  uptimeMs: z.number().describe('Since the server started, whatever its roles have been.'),
  memory: z.object({
    usedBytes: z.number(),
    budgetBytes: z.number(),
    state: z.string().describe('ok, low or full'),
  }),
  disk: z.object({
    state: z.string().describe('ok, low or full'),
    directories: z.array(
      z.object({
        key: z.string(),
        path: z.string(),
        usedBytes: z.number(),
        freeBytes: z.number().nullable(),
      }),
    ),
  }),
  certificates: z.array(
    z.object({ port: z.string(), expiresAtMs: z.number().min(0).max(8.64e15) }),
  ),
  settings: z
    .array(z.object({ name: z.string(), value: z.string(), origin: z.string().nullable() }))
    .nullable()
    .describe('Those in effect, with secrets hidden. A default has no origin.'),
  warnings: z
    .array(
      z.object({
        level: z.string(),
        code: z.string(),
        message: z.string(),
        lastAtMs: z.number(),
        count: z.int(),
      }),
    )
    .nullable()
    .describe('The latest line of each code, newest first. Only an administrator sees them.'),
})
export type ServerProfile = z.infer<typeof serverProfileSchema>

export const serverEntrySchema = z.object({
  id: z.number(),
  version: z.string().nullable().describe('Such as `Quorate 0.9.0` or `ZooKeeper 3.9.4`.'),
  profile: serverProfileSchema.nullable(),
  problem: z.string().nullable().describe('Why there is no profile.'),
})
export type ServerEntry = z.infer<typeof serverEntrySchema>

export const serverDifferenceSchema = z.object({
  name: z.string().describe('`version`, or the key of a setting.'),
  values: z.array(z.object({ value: z.string().nullable(), serverIds: z.array(z.number()) })),
})
export type ServerDifference = z.infer<typeof serverDifferenceSchema>

export const serversSchema = z.object({
  servers: z.array(serverEntrySchema),
  differences: z
    .array(serverDifferenceSchema)
    .describe(
      'Leaves out the settings that belong to one server, such as its paths and addresses.',
    ),
  isRedacted: z.boolean().describe('The warnings are hidden from this user.'),
})
export type Servers = z.infer<typeof serversSchema>
