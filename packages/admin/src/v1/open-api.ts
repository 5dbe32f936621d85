/** `GET /v1/openapi.json`, generated from the schemas of the routes. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { packageVersion } from '@quorate/server/monitoring/server-version'
import { fastify, type RouteOptions } from 'fastify'
import { jsonSchemaTransform } from 'fastify-type-provider-zod'
import * as z from 'zod'
import type { AdminApp } from '../admin-context.ts'
import { fastifyOptions } from '../app/fastify-options.ts'
import { preload } from '../app/preload.ts'

const errorSchema = z
  .looseObject({ code: z.string().describe('A stable identifier'), message: z.string() })
  .describe('An error')

const openapiObject = {
  openapi: '3.1.0',
  info: { title: 'Quorate JSON API', version: packageVersion },
  components: {
    securitySchemes: { digest: { type: 'http', scheme: 'basic' } as const },
    schemas: {},
  },
  security: [{}, { digest: [] }],
}

const pluginModules = [
  '@fastify/swagger',
  // The plugin requires these when it is registered.
  '@fastify/swagger/lib/mode/dynamic.js',
  '@fastify/swagger/lib/spec/openapi/index.js',
]

/** Call it before the routes are added. */
export function registerOpenApi(app: AdminApp): void {
  const routes: RouteOptions[] = []
  let document: Promise<object> | undefined
  const options = { config: { access: 'public' } } as const
  app.get('/v1/openapi.json', options, () => (document ??= generate(routes)))
  app.addHook('onRoute', (route) => void (route.method === 'HEAD' || routes.push(route)))
}

/** The plugin describes a whole application in one event-loop iteration, so each route gets a temporary application of its own. */
async function generate(routes: readonly RouteOptions[]): Promise<object> {
  await preload(pluginModules)
  const { default: swagger } = await import('@fastify/swagger')
  const paths: Record<string, object> = {}
  for (const route of routes) {
    const { method, url, handler } = route
    const response = { ...(route.schema?.response as object), default: errorSchema }
    const schema = { ...route.schema, response }
    const converted = jsonSchemaTransform({ schema, url, route, openapiObject })
    await nextIteration()
    const app = fastify(fastifyOptions)
    await app.register(swagger, { openapi: openapiObject, transform: () => converted })
    await app.route({ method, url, handler }).ready()
    await nextIteration()
    for (const [path, operations] of Object.entries(app.swagger().paths ?? {}))
      paths[path] = { ...paths[path], ...(operations as object) }
    await nextIteration()
  }
  return { ...openapiObject, paths }
}
