/**
 * The command `shed_connections` of Apache ZooKeeper's development branch.
 *
 * Compatibility: it needs an administrator, where Apache ZooKeeper asks for all permissions on the root node. It closes the exact
 * share instead of each connection with that probability, and it rejects a percentage that is not a whole number.
 */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { requireAdministrator, requireWritable } from '../access/access.ts'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import { notServingError, sendCommand, sendRefusal } from './command-reply.ts'

const name = 'shed_connections'
const bodyLimit = 1_024

export function registerShedCommand(app: AdminApp, context: AdminContext): void {
  // The body is JSON whatever its declared type, so that a plain `curl -d` works.
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, done) => done(null, body))
  const handler = (request: FastifyRequest, reply: FastifyReply): FastifyReply => {
    try {
      return shed(request, reply, context)
    } catch (error) {
      if (!(error instanceof HttpError)) throw error
      return sendRefusal(reply, name, error)
    }
  }
  for (const each of [name, 'shed'])
    app.route({
      method: ['GET', 'POST'],
      url: `${context.admin.commandUrl}/${each}`,
      bodyLimit,
      // The handler checks access itself, so that a refusal has the shape of a command's answer.
      config: { access: 'public', changesNothing: true },
      handler,
    })
}

function shed(request: FastifyRequest, reply: FastifyReply, context: AdminContext): FastifyReply {
  requireAdministrator(request)
  if (request.method !== 'POST') {
    void reply.header('allow', 'POST')
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', `The command ${name} requires POST.`)
  }
  requireWritable(request)
  const percentage = percentageOf(request.body)
  const parts = context.parts()
  if (!parts?.core.inspection.isServing) return sendCommand(reply, name, { error: notServingError })
  const count = parts.core.shedding.shedPercentage(percentage)
  context.log.write({
    level: 'info',
    code: 'CONNECTIONS_SHED',
    message: `Closed ${count} client connections (${percentage}%) at the request of an administrator.`,
  })
  return sendCommand(reply, name, { connections_shed: count, percentage_requested: percentage })
}

/** The messages begin as Apache ZooKeeper's do, because scripts may match them. */
function percentageOf(body: unknown): number {
  if (typeof body !== 'string' || body === '') throw invalid('Request body is required')
  let value: unknown
  try {
    value = (JSON.parse(body) as { readonly percentage?: unknown } | null)?.percentage
  } catch {
    throw invalid('Invalid JSON or failed to read request body: expected {"percentage": 25}')
  }
  if (value === undefined) throw invalid('Missing required field: percentage')
  const percentage = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value
  if (typeof percentage !== 'number' || !Number.isInteger(percentage))
    throw invalid('Percentage must be between 0 and 100, and a whole number')
  if (percentage < 0 || percentage > 100) throw invalid('Percentage must be between 0 and 100')
  return percentage
}

function invalid(message: string): HttpError {
  return new HttpError(400, 'INVALID_REQUEST', message)
}
