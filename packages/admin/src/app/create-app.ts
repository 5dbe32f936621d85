/** The Fastify application behind the admin port. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { memoryBudgetOf } from '@quorate/server/internal'
import { fastify, type FastifyError, type FastifyReply } from 'fastify'
import { serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod'
import { checkRouteAccess } from '../access/access.ts'
import { Authenticator } from '../access/authenticator.ts'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { registerCommands } from '../commands/routes.ts'
import { registerShedCommand } from '../commands/shed-command.ts'
import { HttpError, type HttpErrorCode, internalError } from '../http-error.ts'
import { registerSnapshots } from '../snapshots/routes.ts'
import { registerV1 } from '../v1/routes.ts'
import { registerConsole } from './console-files.ts'
import { closeEndedLogins } from './ended-logins.ts'
import { UnreadReplies } from './unread-replies.ts'

export interface LoadedApp {
  route(request: IncomingMessage, response: ServerResponse): void
  close(): Promise<void>
}

type RouteModule = (app: AdminApp, context: AdminContext) => void | Promise<void>

const routeModules: readonly RouteModule[] = [
  registerCommands,
  registerShedCommand,
  registerSnapshots,
  registerV1,
  registerConsole,
]

const codesByStatus: Readonly<Record<number, HttpErrorCode>> = {
  404: 'NOT_FOUND',
  413: 'BODY_TOO_LARGE',
  415: 'UNSUPPORTED_MEDIA_TYPE',
}

export async function createApp(context: AdminContext): Promise<LoadedApp> {
  const sendError = (cause: unknown, reply: FastifyReply): void => {
    const { status, headers, body } = httpErrorOf(cause, reply, context)
    // The text bypasses the response schemas of the route.
    void reply.code(status).headers(headers).type('application/json').send(JSON.stringify(body))
  }
  const app = fastify({
    // Enough for the largest value in hexadecimal, with its path and ACL.
    bodyLimit: Math.ceil(2.5 * context.config.juteMaxBuffer) + 65_536,
    // A stalled event loop must not fail the load.
    pluginTimeout: 0,
    // Without factories of its own, Fastify loads Ajv and fast-json-stringify, which no route uses.
    schemaController: {
      compilersFactory: { buildValidator: unusedFactory, buildSerializer: unusedFactory },
    },
    frameworkErrors: (error, _request, reply) => sendError(error, reply),
  })
  await nextIteration()
  app.setValidatorCompiler(validatorCompiler)
  app.setSerializerCompiler(serializerCompiler)
  // A form on another site can send text/plain without a preflight request.
  app.removeContentTypeParser('text/plain')
  closeEndedLogins(app, context)
  app.decorate('authenticator', new Authenticator(context))
  app.addHook('onRequest', checkRouteAccess)
  const unread = new UnreadReplies(() => {
    const pressure = context.operations()?.memory?.pressure
    const { httpBytes } = pressure?.budget ?? memoryBudgetOf(context.config)
    // The whole share would not fit into the headroom of a full server.
    return pressure?.isFull === true ? httpBytes / 8 : httpBytes
  }, context.log)
  app.decorate('unreadReplies', unread)
  app.addHook('onSend', (request, reply, payload, done) => {
    // The socket keeps both the text and its encoded copy.
    if (typeof payload === 'string')
      reply.raw.once('close', unread.hold(request.raw.socket, 2 * payload.length))
    // A client that keeps retrying an old password would use up the request rate of its address.
    const isRefused = reply.statusCode === 401 || reply.statusCode === 403
    if (isRefused && app.authenticator.logins.repeats.has(request.raw)) setTimeout(done, 1_000)
    else done()
  })
  app.setErrorHandler((error, _request, reply) => sendError(error, reply))
  app.setNotFoundHandler(({ method }, reply) => {
    const message = `There is no ${method} endpoint at this path. See /v1/openapi.json and ${context.admin.commandUrl}.`
    sendError(new HttpError(404, 'NOT_FOUND', message), reply)
  })
  for (const register of routeModules)
    void app.register(async (scope) => {
      await nextIteration()
      await register(scope.withTypeProvider(), context)
    })
  await app.ready()
  return { route: (request, response) => app.routing(request, response), close: () => app.close() }
}

function unusedFactory(): never {
  throw new Error('The schemas of all routes must be compiled by Zod.')
}

function httpErrorOf(cause: unknown, reply: FastifyReply, { log }: AdminContext): HttpError {
  if (cause instanceof HttpError) return cause
  const { statusCode = 500, message } = cause as FastifyError
  if (statusCode >= 500) return internalError(cause, log)
  const text =
    statusCode === 413
      ? `The request body exceeds ${reply.request.routeOptions.bodyLimit} bytes.`
      : message
  return new HttpError(statusCode, codesByStatus[statusCode] ?? 'INVALID_REQUEST', text)
}
