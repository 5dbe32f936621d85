/** Calls the JSON API for a command, and adds to its errors the advice that names the command's options. */
import { callRoute, exchange, type Answer } from '@quorate/admin/v1/client/api-client'
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { InputArgument, Result, Route } from '@quorate/admin/v1/client/route-types'
import {
  addressAdvice,
  type AdminRequest,
  type AdminServer,
  commandAnswerLengthMax,
  loginAdviceAfter,
  transportTo,
} from './admin-request.ts'

const resultLengthMax = 32 * 1_048_576

/** For each route that a command calls, a field of every result. Another HTTP service at a mistyped address is unlikely to send it. */
const fieldByRoute = {
  'GET /v1/access': 'grants',
  'GET /v1/access/report': 'refusals',
  'PUT /v1/access/mode': 'warnings',
  'PUT /v1/access/grants': 'warnings',
  'DELETE /v1/access/grants': 'warnings',
  'POST /v1/access/users': 'warnings',
  'PATCH /v1/access/users': 'warnings',
  'DELETE /v1/access/users': 'warnings',
  'PUT /v1/access/revocations': 'warnings',
  'DELETE /v1/access/revocations': 'warnings',
  'GET /v1/drain': 'clientCount',
  'POST /v1/drain': 'clientCount',
  'DELETE /v1/drain': 'clientCount',
  'GET /v1/ensemble': 'serverId',
  'POST /v1/leader/transfer': 'durationMs',
  'GET /v1/limits': 'limits',
  'PUT /v1/limits': 'subject',
  'DELETE /v1/limits': 'subject',
  'GET /v1/locks': 'locks',
  'POST /v1/reload': 'serverId',
  'GET /v1/sessions': 'sessions',
  'GET /v1/sessions/:id': 'ephemerals',
  'GET /v1/traffic': 'clients',
  'GET /v1/usage': 'subtrees',
} as const

export type CommandRoute = keyof typeof fieldByRoute

/** @throws ApiError, with the server's code if it gave one */
export function callApi<R extends CommandRoute>(
  server: AdminServer,
  route: R,
  ...[input]: InputArgument<R>
): Promise<Result<R>> {
  const field = (fieldByRoute satisfies { [Each in Route]?: keyof Result<Each> })[route]
  return callRoute(transportTo(server, resultLengthMax), route, input, field).catch(throwWithAdvice)
}

/**
 * Runs one of ZooKeeper's admin commands whose answer is short.
 * @throws ApiError if no answer arrives
 */
export function askCommand(request: AdminRequest): Promise<Answer> {
  const { method = 'GET', url } = request
  const transport = transportTo(request, commandAnswerLengthMax)
  return exchange(transport, { method, path: url.pathname, isChange: method !== 'GET' }).catch(
    throwWithAdvice,
  )
}

function throwWithAdvice(error: ApiError): never {
  const advice = adviceAfter(error)
  if (!error.message.endsWith('.')) error.message += '.'
  if (advice !== undefined) error.message += ` ${advice}`
  throw error
}

function adviceAfter({ status, code, message }: ApiError): string | undefined {
  if (status === 401 || code === 'NO_AUTH' || code === 'ADMINISTRATOR_REQUIRED')
    return loginAdviceAfter(message)
  if (code === 'ADMIN_REQUEST_UNSUPPORTED')
    return status === 404 ? 'Apache ZooKeeper does not have this command.' : addressAdvice
  return code === 'SERVER_UNREACHABLE' ? addressAdvice : undefined
}
