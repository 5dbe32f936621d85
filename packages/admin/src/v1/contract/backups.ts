/** `/v1/backups`: the scheduled backups of the whole ensemble. */
import * as z from 'zod'
import { zxidSchema } from './scalars.ts'

export const backupsSchema = z.object({
  schedule: z
    .object({ directory: z.string(), intervalMs: z.number(), retainCount: z.number() })
    .nullable()
    .describe('Null unless this server has `quorate.backup.dir`.'),
  serverId: z
    .number()
    .nullable()
    .describe('The member that takes the backups; 0 for a standalone server.'),
  isRunning: z.boolean().describe('Whether a backup is being taken.'),
  isOverdue: z
    .boolean()
    .describe(
      'No backup has succeeded for two intervals and ten minutes, or the log has not been archived for ten minutes. False for ten minutes after a start.',
    ),
  last: z
    .object({
      timeMs: z.number(),
      ageMs: z.number(),
      zxid: zxidSchema,
      bytes: z.number(),
      serverId: z.number(),
      path: z.string().describe("The backup's folder on that server."),
    })
    .nullable()
    .describe('The last verified backup.'),
  archivedUntilMs: z.number().nullable().describe('The latest time that can be restored.'),
  problem: z.string().nullable().describe('Why the last attempt failed.'),
})
export type Backups = z.infer<typeof backupsSchema>

export const backupListSchema = z.object({
  backups: z
    .array(
      z.object({
        path: z.string().describe("The backup's folder on one of the members in `serverIds`."),
        fromMs: z.number().describe('The earliest time that it can restore.'),
        untilMs: z
          .number()
          .describe('The latest such time. It is earlier until logs are archived.'),
        bytes: z.number().describe('The size of its snapshot.'),
        serverIds: z
          .array(z.number())
          .optional()
          .describe('The members whose backup directory has it.'),
      }),
    )
    .describe('Those of the current history, oldest first.'),
  unlisted: z
    .array(z.object({ serverId: z.number(), problem: z.string() }))
    .optional()
    .describe('The members whose backup directory could not be read.'),
})
export type BackupList = z.infer<typeof backupListSchema>
