/** The Fastify applications behind the admin port. The JSON API has its own, so that admin commands and backups do not load it. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { extname } from 'node:path'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { memoryBudgetOf } from '@quorate/server/memory/memory-budget'
import { fastify, type FastifyError, type FastifyInstance, type FastifyReply } from 'fastify'
import { checkRouteAccess } from '../access/access.ts'
import { Authenticator } from '../access/authenticator.ts'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { registerCommands } from '../commands/routes.ts'
import { registerShedCommand } from '../commands/shed-command.ts'
import { HttpError, type HttpErrorCode, internalError } from '../http-error.ts'
import { registerSnapshots } from '../snapshots/routes.ts'
import { registerConsole } from './console-files.ts'
import { closeEndedLogins } from './ended-logins.ts'
import { fastifyOptions } from './fastify-options.ts'
import { preload } from './preload.ts'
import { UnreadReplies } from './unread-replies.ts'

export interface LoadedApp {
  route(request: IncomingMessage, response: ServerResponse): Promise<void>
  close(): Promise<void>
}

type RouteModule = (app: AdminApp, context: AdminContext) => void | Promise<void>

const routeModules: readonly RouteModule[] = [
  registerCommands,
  registerShedCommand,
  registerSnapshots,
  registerConsole,
]

const codesByStatus: Readonly<Record<number, HttpErrorCode>> = {
  404: 'NOT_FOUND',
  413: 'BODY_TOO_LARGE',
  415: 'UNSUPPORTED_MEDIA_TYPE',
}

/** The message of a failed validation lists every wrong field of a body. */
const messageLengthMax = 2_000

export async function createApp(context: AdminContext): Promise<LoadedApp> {
  const unread = new UnreadReplies(() => {
    const pressure = context.parts()?.views.memory.pressure
    const { httpBytes } = pressure?.budget ?? memoryBudgetOf(context.config)
    // The whole share would not fit into the headroom of a full server.
    return pressure?.isFull === true ? httpBytes / 8 : httpBytes
  }, context.log)
  const authenticator = new Authenticator(context)
  const base = await buildApp(context, authenticator, unread, routeModules)
  let api: Promise<FastifyInstance> | undefined

  async function loadApi(): Promise<FastifyInstance> {
    try {
      await preload([`./json-api${extname(import.meta.filename)}`])
      const { registerV1 } = await import('./json-api.ts')
      return await buildApp(context, authenticator, unread, [registerV1])
    } catch (error) {
      api = undefined
      throw error
    }
  }

  return {
    async route(request, response) {
      const { method = 'GET', url = '' } = request
      const app = url.includes('/v1/') ? await (api ??= loadApi()) : undefined
      // admin.commandURL may be below /v1 too.
      if (app?.findRoute({ method, url })) app.routing(request, response)
      else base.routing(request, response)
    },
    async close() {
      await base.close()
      await (await api?.catch(() => undefined))?.close()
    },
  }
}

async function buildApp(
  context: AdminContext,
  authenticator: Authenticator,
  unread: UnreadReplies,
  modules: readonly RouteModule[],
): Promise<FastifyInstance> {
  const sendError = (cause: unknown, reply: FastifyReply): void => {
    const error = httpErrorOf(cause, reply, context)
    const { status, headers, consoleMessage } = error
    const isConsole = reply.request.headers['x-requested-with'] === 'quorate-console'
    const body = isConsole ? { ...error.body, message: consoleMessage } : error.body
    // The text bypasses the response schemas of the route.
    void reply.code(status).headers(headers).type('application/json').send(JSON.stringify(body))
  }
  const app = fastify({
    ...fastifyOptions,
    // Enough for the largest value in hexadecimal, with its path and ACL.
    bodyLimit: Math.ceil(2.5 * context.config.juteMaxBuffer) + 65_536,
    frameworkErrors: (error, _request, reply) => sendError(error, reply),
  })
  await nextIteration()
  // A form on another site can send text/plain without a preflight request.
  app.removeContentTypeParser('text/plain')
  closeEndedLogins(app, context)
  app.decorate('authenticator', authenticator)
  app.addHook('onRequest', checkRouteAccess)
  app.addHook('preHandler', ({ method, routeOptions, socket }, _reply, done) => {
    // The body has arrived. A change or a backup may take longer than a connection may be idle.
    if (method !== 'GET' && routeOptions.config.access === 'administrator') socket.setTimeout(0)
    done()
  })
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
  for (const register of modules)
    void app.register(async (scope) => {
      await nextIteration()
      await register(scope.withTypeProvider(), context)
    })
  await app.ready()
  await nextIteration()
  return app
}

function httpErrorOf(cause: unknown, reply: FastifyReply, { log }: AdminContext): HttpError {
  if (cause instanceof HttpError) return cause
  const { statusCode = 500, message, validation } = cause as FastifyError
  if (statusCode >= 500) return internalError(cause, log)
  const text =
    statusCode === 413
      ? `The request body exceeds ${reply.request.routeOptions.bodyLimit} bytes.`
      : message.slice(0, messageLengthMax)
  // The text of a failed validation names the parameter.
  const problem = validation?.[0]?.message
  return new HttpError(statusCode, codesByStatus[statusCode] ?? 'INVALID_REQUEST', text, {
    consoleMessage: problem && `Check what you entered: ${problem}.`,
  })
}
