/**
 * The client of the JSON API, which the commands and the console share. It builds a request from a route, and turns the reply into a
 * result or an `ApiError`. Connections, logins and time limits belong to the transport, because they differ between Node and a browser.
 */
import { ApiError } from './api-error.ts'
import type { Input, Result, Route } from './route-types.ts'

export interface HttpRequest {
  readonly method: string
  /** An absolute path, with any query string. */
  readonly path: string
  readonly body?: { readonly type: string; readonly content: string | Blob } | undefined
  /** Whether the request can change anything. A dry run cannot. */
  readonly isChange: boolean
}

export interface HttpReply {
  readonly status: number
  /** Reads the body. It rejects if the connection fails first. */
  text(): Promise<string>
}

export interface Transport<Reply extends HttpReply = HttpReply> {
  /** The server, as messages name it. */
  readonly name: string
  /** Resolves when the head of the reply has arrived. */
  send(request: HttpRequest): Promise<Reply>
  /** Describes why `send` or the reading of a reply has failed. */
  failureOf(error: unknown): TransportFailure
}

export interface TransportFailure {
  /** Such as "connection refused". */
  readonly reason: string
  /** False if the server has certainly not received the request. */
  readonly mayHaveArrived: boolean
}

export interface Answer {
  readonly status: number
  /** Undefined unless the body is a JSON object. */
  readonly json: Readonly<Record<string, unknown>> | undefined
}

/**
 * @param field one that every valid result has. It tells the API from another HTTP service at a mistyped address.
 * @throws ApiError
 */
export async function callRoute<R extends Route>(
  transport: Transport,
  route: R,
  input: Input<R> | undefined,
  field?: string,
): Promise<Result<R>> {
  const answer = await exchange(transport, requestOf(route, input))
  const { status, json } = answer
  if (status === 204 && field === undefined) return undefined as Result<R>
  const isResult = json !== undefined && (field === undefined || field in json)
  if (isSuccess(status) && isResult) return json as Result<R>
  throw refusal(transport, answer)
}

/**
 * Calls a route whose reply is a file or a stream of events.
 * @returns the reply, before its body is read
 * @throws ApiError
 */
export async function openRoute<R extends Route, Reply extends HttpReply>(
  transport: Transport<Reply>,
  route: R,
  input: Input<R>,
): Promise<Reply> {
  const request = requestOf(route, input)
  const reply = await transferred(transport, request, transport.send(request))
  if (isSuccess(reply.status)) return reply
  throw refusal(transport, await answerOf(transport, request, reply))
}

/**
 * Sends any request, also an admin command of ZooKeeper, and reads the answer, whatever its status.
 * @throws ApiError SERVER_UNREACHABLE, or OUTCOME_UNKNOWN if the reply to a change is lost
 */
export async function exchange(transport: Transport, request: HttpRequest): Promise<Answer> {
  const reply = await transferred(transport, request, transport.send(request))
  return await answerOf(transport, request, reply)
}

/** The server's explanation of a failure, as a sentence. ZooKeeper's admin commands have it in `error`. */
export function errorIn({ json }: Answer): string | undefined {
  const { error, message } = (json ?? {}) as {
    readonly error?: { readonly message?: unknown } | string
    readonly message?: unknown
  }
  const text = message ?? (typeof error === 'string' ? error : error?.message)
  return typeof text === 'string' ? `${text.replace(/\.$/, '')}.` : undefined
}

export function parseAnswer(status: number, text: string): Answer {
  try {
    const json: unknown = JSON.parse(text)
    return { status, json: typeof json === 'object' && json !== null ? { ...json } : undefined }
  } catch {
    return { status, json: undefined }
  }
}

/** @returns the parameters that have a value, with a leading `?`; empty if there are none */
export function queryString(query: object = {}): string {
  const parameters = new URLSearchParams()
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) parameters.set(name, String(value))
  return parameters.size === 0 ? '' : `?${parameters.toString()}`
}

interface Parts {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: { readonly dryRun?: boolean }
  readonly body?: { readonly dryRun?: boolean }
}

function requestOf<R extends Route>(route: R, input: Input<R> | undefined): HttpRequest {
  const { params = {}, query, body } = (input ?? {}) as Parts
  const [method, pattern] = route.split(' ') as [string, string]
  const path = pattern.replaceAll(/:(\w+)/g, (_, name: string) => encodeURIComponent(params[name]!))
  return {
    method,
    path: path + queryString(query),
    body:
      body instanceof Blob
        ? { type: 'application/octet-stream', content: body }
        : body && { type: 'application/json', content: JSON.stringify(body) },
    isChange: method !== 'GET' && query?.dryRun !== true && body?.dryRun !== true,
  }
}

function isSuccess(status: number): boolean {
  return status >= 200 && status < 300
}

async function answerOf(
  transport: Transport,
  request: HttpRequest,
  reply: HttpReply,
): Promise<Answer> {
  const answer = parseAnswer(reply.status, await transferred(transport, request, reply.text()))
  if (!isFromProxy(answer)) return answer
  const failure = { reason: `a proxy answered with HTTP ${answer.status}`, mayHaveArrived: true }
  throw noAnswer(transport, request, failure, answer)
}

/** A reverse proxy answers like this for a server that is down. A server's own 504 has a code, and its own 503 is JSON. */
function isFromProxy({ status, json }: Answer): boolean {
  if (status === 503) return json === undefined
  return (status === 502 || status === 504) && json?.['code'] === undefined
}

function transferred<T>(
  transport: Transport,
  request: HttpRequest,
  transfer: Promise<T>,
): Promise<T> {
  return transfer.catch((error: unknown) => {
    throw noAnswer(transport, request, transport.failureOf(error), error)
  })
}

function noAnswer(
  { name }: Transport,
  { isChange }: HttpRequest,
  { reason, mayHaveArrived }: TransportFailure,
  cause: unknown,
): ApiError {
  if (!isChange || !mayHaveArrived)
    return new ApiError(0, 'SERVER_UNREACHABLE', `Cannot reach ${name}: ${reason}.`, { cause })
  const message = `No reply arrived from ${name} (${reason}). The change may have been made. Check that before you repeat it.`
  return new ApiError(0, 'OUTCOME_UNKNOWN', message, { cause })
}

function refusal({ name }: Transport, answer: Answer): ApiError {
  const { status, json } = answer
  const { code, message } = json ?? {}
  // The message may end with a command to copy, so it stays as it is.
  if (typeof code === 'string' && typeof message === 'string')
    return new ApiError(status, code, message)
  const text = `Unexpected answer from ${name} (HTTP ${status}). ${errorIn(answer) ?? ''}`
  return new ApiError(status, 'ADMIN_REQUEST_UNSUPPORTED', text.trim())
}
