/** The browser's transport for the client of the JSON API. It talks to the admin server that serves this console. */
import { callRoute, openRoute, type Transport } from '@quorate/admin/v1/client/api-client'
import type { ApiError } from '@quorate/admin/v1/client/api-error'
import type { Input, InputArgument, Result, Route } from '@quorate/admin/v1/client/route-types'
import { markConnected, markDisconnected } from './connection.ts'
import { authorization } from './credentials.ts'

export interface RequestOptions {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
  /** Replaces the credentials of the signed-in user. */
  readonly authorization?: string
}

const timeoutDefaultMs = 20_000

/** @throws ApiError, or the reason of `options.signal` when it aborts */
export function request<R extends Route>(
  route: R,
  ...[options]: InputArgument<R, RequestOptions>
): Promise<Result<R>> {
  const timeout = AbortSignal.timeout(options?.timeoutMs ?? timeoutDefaultMs)
  return tracked(callRoute(transportOf(options, timeout), route, options), options)
}

/**
 * Sends a request without a time limit, for a response that is read as a stream.
 * @throws ApiError, or the reason of `options.signal` when it aborts
 */
export function requestStream<R extends Route>(
  route: R,
  options: Input<R> & RequestOptions,
): Promise<Response> {
  return tracked(openRoute(transportOf(options), route, options), options)
}

function transportOf(options: RequestOptions = {}, timeout?: AbortSignal): Transport<Response> {
  return {
    name: 'the server',
    send({ method, path, body }) {
      // With this header, the server words its errors without flags, parameters and options.
      const headers = new Headers({ 'x-requested-with': 'quorate-console' })
      const credentials = options.authorization ?? authorization.peek()
      if (credentials !== undefined) headers.set('authorization', credentials)
      if (body !== undefined) headers.set('content-type', body.type)
      const signal = AbortSignal.any([timeout, options.signal].filter((it) => it !== undefined))
      // A relative address works under any prefix of a reverse proxy.
      return fetch(`.${path}`, {
        method,
        headers,
        ...(body && { body: body.content }),
        cache: 'no-store',
        signal,
      })
    },
    // A browser reveals neither the cause of a failure nor whether it has sent the request.
    failureOf: () => ({
      reason: timeout?.aborted === true ? 'the request timed out' : 'the connection failed',
      mayHaveArrived: true,
    }),
  }
}

/** Records whether the server has answered. */
async function tracked<T>(call: Promise<T>, { signal }: RequestOptions = {}): Promise<T> {
  try {
    const result = await call
    markConnected()
    return result
  } catch (error) {
    signal?.throwIfAborted()
    if ((error as ApiError).status === 0) markDisconnected()
    else markConnected()
    throw error
  }
}
