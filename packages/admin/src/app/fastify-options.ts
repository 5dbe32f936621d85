/** The options that every Fastify application in a server needs. */
import type { FastifyServerOptions } from 'fastify'

export const fastifyOptions: Pick<FastifyServerOptions, 'pluginTimeout' | 'schemaController'> = {
  // A stalled event loop must not fail the load.
  pluginTimeout: 0,
  // Without factories of its own, Fastify loads Ajv and fast-json-stringify, which no route uses.
  schemaController: {
    compilersFactory: { buildValidator: unusedFactory, buildSerializer: unusedFactory },
  },
}

function unusedFactory(): never {
  throw new Error('The schemas of all routes must be compiled by Zod.')
}
