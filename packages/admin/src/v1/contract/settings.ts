/** `GET /v1/settings` -> ServerSettings. Secrets are hidden, and unknown keys are left out. */
import * as z from 'zod'

const textByKey = z.record(z.string(), z.string())

export const serverSettingsSchema = z.object({
  inEffect: textByKey.describe('The value of each key that is in effect, including defaults.'),
  withoutEffect: textByKey.describe('The keys that are set, but have no effect on this server.'),
  origins: textByKey.describe('The file and line, variable or flag of each key that is set.'),
})
export type ServerSettings = z.infer<typeof serverSettingsSchema>
