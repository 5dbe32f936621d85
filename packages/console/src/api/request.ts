/** Requests to the admin server that serves this console. */
import { type Query, queryString } from '../app/route.ts'
import { markConnected, markDisconnected } from './connection.ts'
import { authorization } from './credentials.ts'

export interface RequestOptions {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly query?: Query | undefined
  /** Sent as JSON, unless it is a `Blob`. */
  readonly body?: unknown
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
  /** Replaces the credentials of the signed-in user. */
  readonly authorization?: string
}

export class ApiError extends Error {
  override readonly name = 'ApiError'
  /** The HTTP status, or 0 if the server did not answer. */
  readonly status: number
  readonly code: string
  /** The parsed body of the response. */
  readonly body: unknown

  constructor(status: number, code: string, message: string, body?: unknown) {
    super(message)
    this.status = status
    this.code = code
    this.body = body
  }

  /** The request did not reach the data, so an earlier result is still the best one known. */
  get isTransient(): boolean {
    return this.status === 0 || this.status === 429
  }
}

const timeoutDefaultMs = 20_000
/** A reverse proxy answers with these when the server behind it is down. */
const gatewayStatuses = new Set([502, 503, 504])

/**
 * Sends a request and parses its JSON response.
 * @param path relative to the console, such as `v1/ensemble`
 * @throws ApiError, or the reason of `options.signal` when it aborts
 */
export async function request<T>(path: string, options: RequestOptions = {}): Promise<T> {
  const timeout = AbortSignal.timeout(options.timeoutMs ?? timeoutDefaultMs)
  const response = await send(path, options, timeout)
  const text = await orUnreachable(response.text(), options)
  const result = parseJson(text)
  if (result === undefined && text !== '') throw errorOf(response.status, undefined)
  return result as T
}

/**
 * Sends a request without a time limit, for a response that is read as a stream.
 * @throws ApiError, or the reason of `options.signal` when it aborts
 */
export function requestStream(path: string, options: RequestOptions = {}): Promise<Response> {
  return send(path, options, undefined)
}

async function send(
  path: string,
  options: RequestOptions,
  timeout: AbortSignal | undefined,
): Promise<Response> {
  const { method = 'GET', query, body, signal } = options
  const headers = new Headers({ 'x-requested-with': 'quorate-console' })
  const credentials = options.authorization ?? authorization.peek()
  if (credentials !== undefined) headers.set('authorization', credentials)
  const isFile = body instanceof Blob
  if (body !== undefined)
    headers.set('content-type', isFile ? 'application/octet-stream' : 'application/json')
  const pending = fetch(path + queryString(query), {
    method,
    headers,
    cache: 'no-store',
    signal: AbortSignal.any([timeout, signal].filter((each) => each !== undefined)),
    ...(body === undefined ? {} : { body: isFile ? body : JSON.stringify(body) }),
  })
  const response = await orUnreachable(pending, options)
  const failure = response.ok ? undefined : parseJson(await orUnreachable(response.text(), options))
  if (failure === undefined && gatewayStatuses.has(response.status)) throw unreachable(method)
  markConnected()
  if (!response.ok) throw errorOf(response.status, failure)
  return response
}

async function orUnreachable<T>(transfer: Promise<T>, options: RequestOptions): Promise<T> {
  try {
    return await transfer
  } catch {
    options.signal?.throwIfAborted()
    throw unreachable(options.method ?? 'GET')
  }
}

function unreachable(method: string): ApiError {
  markDisconnected()
  const outcome = method === 'GET' ? '' : ' The request may or may not have taken effect.'
  return new ApiError(0, 'SERVER_UNREACHABLE', `The server did not answer.${outcome}`)
}

function errorOf(status: number, body: unknown): ApiError {
  const {
    code = 'UNEXPECTED_RESPONSE',
    message = `The server sent an unexpected response with status ${status}.`,
  } = (body ?? {}) as { readonly code?: string; readonly message?: string }
  return new ApiError(status, code, message, body)
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
