import { CodedError } from '@quorate/protocol/platform/coded-error'
import type { LogSink } from '@quorate/server/logging/server-log'

/** The errors that any endpoint can return. */
export type HttpErrorCode =
  /** 400: the request is malformed. */
  | 'INVALID_REQUEST'
  /** 401: the `Authorization` header is malformed or names an unavailable scheme, the password is wrong, or the identity has been revoked. An admin server that listens beyond loopback also rejects an unknown user. */
  | 'AUTHENTICATION_FAILED'
  /** 401: the request lacks suitable credentials. If the admin server listens beyond loopback, all of `/v1` needs a login. The message says where the administrator's password is. */
  | 'AUTHENTICATION_REQUIRED'
  /** 403: the user is not an administrator. */
  | 'ADMINISTRATOR_REQUIRED'
  /** 403: `quorate.admin.readOnly` forbids changes. */
  | 'ADMIN_READ_ONLY'
  /** 403: a page of another site made the request. */
  | 'CROSS_SITE_REQUEST'
  /** 403: the `Host` name is unknown. Add it to `quorate.admin.allowedHosts`. */
  | 'HOST_NOT_ALLOWED'
  /** 404: there is no such endpoint. */
  | 'NOT_FOUND'
  /** 408: the body paused for 10 seconds, or took more than 2 minutes. */
  | 'BODY_TOO_SLOW'
  /** 413: the body exceeds the limit. */
  | 'BODY_TOO_LARGE'
  /** 415: the endpoint does not accept this `Content-Type`. */
  | 'UNSUPPORTED_MEDIA_TYPE'
  /** 429: the client's address has exceeded `quorate.admin.requestsPerSecond`. */
  | 'TOO_MANY_REQUESTS'
  /** 429: an earlier login on the same connection is still delayed because of wrong passwords. */
  | 'TOO_MANY_LOGINS'
  /** 500: an unexpected failure. The server's log has the cause. */
  | 'INTERNAL_ERROR'
  /** 503: the server is still loading its data, or cannot check logins yet. */
  | 'SERVER_STARTING'

export interface HttpErrorOptions {
  /** Further fields of the response body. */
  readonly details?: Readonly<Record<string, unknown>>
  /** Replaces the message for the console, whose users cannot pass a flag, a parameter or a client option. */
  readonly consoleMessage?: string | undefined
  readonly retryAfterSeconds?: number
  readonly cause?: unknown
}

/** Ends a request with `status` and the JSON body `{ code, message }`. Route modules may define further codes. */
export class HttpError extends CodedError<string> {
  override readonly name = 'HttpError'
  readonly status: number
  readonly body: Readonly<Record<string, unknown>>
  readonly consoleMessage: string
  readonly headers: Readonly<Record<string, string>>

  constructor(
    status: number,
    code: HttpErrorCode | (string & {}),
    message: string,
    options: HttpErrorOptions = {},
  ) {
    super(code, message, options)
    const { details, retryAfterSeconds, consoleMessage = message } = options
    this.status = status
    this.body = { code, message, ...details }
    this.consoleMessage = consoleMessage
    this.headers =
      retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) }
  }
}

/** Logs an unexpected failure, and returns an error that does not reveal it. */
export function internalError(cause: unknown, log: LogSink): HttpError {
  const { message, stack } = cause instanceof Error ? cause : new Error(String(cause))
  log.write({
    level: 'error',
    code: 'ADMIN_REQUEST_FAILED',
    message: `An HTTP request failed: ${message}`,
    fields: { stack },
  })
  return new HttpError(500, 'INTERNAL_ERROR', "The request failed. See the server's log.")
}
