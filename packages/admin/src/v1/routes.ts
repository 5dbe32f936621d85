/** The JSON API. */
import swagger from '@fastify/swagger'
import { packageVersion } from '@quorate/server'
import { jsonSchemaTransform } from 'fastify-type-provider-zod'
import { z } from 'zod'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { registerEnsemble } from './ensemble/routes.ts'
import { registerPartitions } from './partitions/routes.ts'
import { registerTree } from './tree/routes.ts'
import { registerSessions } from './sessions/routes.ts'
import { Users } from './users/users.ts'
import { seriesQuerySchema, seriesSchema } from './contract/series.ts'
import { requireUser } from '../access/access.ts'
import { whoAmISchema } from './contract/identity.ts'

export async function registerV1(app: AdminApp, context: AdminContext): Promise<void> {
  await registerOpenApi(app)
  registerIdentity(app, context)
  const users = new Users(context)
  registerTree(app, users)
  // Fastify runs these hooks in reverse order, so the sessions end before the tree's caches are cleared.
  app.addHook('onClose', () => users.close())
  registerPartitions(app, context, users)
  registerEnsemble(app, context)
  registerSessions(app, context, users)
  registerSeries(app, context)
}

/** `GET /v1/series`. */
function registerSeries(app: AdminApp, { series }: AdminContext): void {
  const schema = {
    summary: "This server's load over the last five minutes",
    querystring: seriesQuerySchema,
    response: { 200: seriesSchema },
  }
  app.get('/v1/series', { schema }, (request) => series.since(request.query.since))
}

/** Reports who the user is. It opens no session, so logging in works without a quorum. */
function registerIdentity(app: AdminApp, { admin }: AdminContext): void {
  const summary = 'Check the credentials, and list their identities'
  app.get('/v1/whoami', { schema: { summary, response: { 200: whoAmISchema } } }, (request) => {
    const { identities, isAdministrator } = requireUser(request)
    return {
      // As on the client port, the hash of a password is left out.
      identities: identities.map(({ scheme, id }) => ({
        scheme,
        id: scheme === 'digest' ? id.split(':', 1)[0]! : id,
      })),
      isAdministrator,
      isReadOnly: admin.isReadOnly,
    }
  })
}

const errorSchema = z
  .looseObject({ code: z.string().describe('A stable identifier'), message: z.string() })
  .describe('An error')

/** Generates the OpenAPI document from the schemas of the routes. Call it before the routes are added. */
async function registerOpenApi(app: AdminApp): Promise<void> {
  await app.register(swagger, {
    openapi: {
      openapi: '3.1.0',
      info: { title: 'Quorate JSON API', version: packageVersion },
      components: { securitySchemes: { digest: { type: 'http', scheme: 'basic' } } },
      security: [{}, { digest: [] }],
    },
    transform: (route) => {
      const response = { ...(route.schema?.response as object), default: errorSchema }
      return jsonSchemaTransform({ ...route, schema: { ...route.schema, response } })
    },
  })
  app.get('/v1/openapi.json', { config: { access: 'public' }, schema: { hide: true } }, () =>
    app.swagger(),
  )
}
