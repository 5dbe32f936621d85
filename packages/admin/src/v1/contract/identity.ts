/** `GET /v1/whoami` -> WhoAmI. It is also the login check: it answers 401 if the credentials are rejected or required. */
import * as z from 'zod'

export const whoAmISchema = z.object({
  identities: z.array(z.object({ scheme: z.string(), id: z.string() })),
  isAdministrator: z.boolean(),
  isPasswordWrong: z
    .literal(true)
    .optional()
    .describe("Present if the user name is the administrator's, but the password is not"),
  isReadOnly: z.boolean().describe('Whether this server refuses changes over HTTP'),
  grants: z
    .array(z.object({ path: z.string(), allow: z.enum(['read', 'write']) }))
    .optional()
    .describe(
      "The caller's subtrees, sorted by path. Present while grants are enforced, except for an administrator",
    ),
})
export type WhoAmI = z.infer<typeof whoAmISchema>
