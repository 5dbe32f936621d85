/** Sends a request to an admin server. Redirects are not followed, because the request carries a password. */
import { type Agent, type IncomingMessage, request as httpRequest } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import { TLSSocket } from 'node:tls'
import { verifyServerAgain } from '@quorate/client/node/certificates/second-verification'
import { sniName } from '@quorate/client/node/tls-transport'
import { reasonOf } from '@quorate/data-tools/reporting'
import { parseJson } from '@quorate/protocol/platform/json'
import { timeoutText } from '../arguments/duration.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { currentDigest } from './login.ts'
import type { ConnectionSecurity } from './security-options.ts'

export interface AdminRequest {
  /** `--server`, if it has turned out to name client ports. A path in it is then a chroot, and not that of the admin commands. */
  readonly connectString?: string
  readonly url: URL
  readonly credentials: ConnectionSecurity
  /** The longest time without any bytes from the server. */
  readonly timeoutMs: number
  /** Default: GET. */
  readonly method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** Sent as JSON. */
  readonly body?: object
  /** Default: a new connection. */
  readonly agent?: Agent
  readonly signal?: AbortSignal
}

export interface AdminAnswer {
  readonly status: number
  /** Empty unless the body is a JSON object within the length limit, or the demand for HTTPS. */
  readonly json: Readonly<Record<string, unknown>>
}

const answerBytesMax = 4_096

/** The plain text with which a port that has `admin.forceHttps` answers HTTP. */
const httpsOnly = 'This port accepts only HTTPS.'

const tlsAdvice =
  "Pass --tls-ca and --tls-cert, and name the server's secure client port in --server, as in zk1:2281."

export const addressAdvice =
  'Check that --server names the client port or the admin port of a running server, and whether it uses TLS. A private CA needs --tls-ca. A load balancer or tunnel must forward the admin port too.'

const loginAdvice = "Pass an administrator's credentials with --digest-user or --tls-cert."

/** Undefined if the server's own message says how to log in. */
export function loginAdviceAfter(reason: string | undefined): string | undefined {
  return /--(?:digest-user|tls-cert)/.test(reason ?? '') ? undefined : loginAdvice
}

export const denialAdvice = "The credentials are wrong, or are not an administrator's."

/**
 * Sends a request whose answer has at most `lengthMax` characters.
 * @throws DataToolError SERVER_UNREACHABLE, or OUTCOME_UNKNOWN if the reply to a change is lost
 */
export async function ask(
  request: AdminRequest,
  lengthMax: number = answerBytesMax,
): Promise<AdminAnswer> {
  let isSent = false
  try {
    const answer = await readAnswer(await send(request, () => (isSent = true)), lengthMax)
    if (![502, 504].includes(answer.status) || 'code' in answer.json) return answer
    throw new Error(`a proxy answered with HTTP ${answer.status}`)
  } catch (cause) {
    const { url, method, body = {} } = request
    const isChange = method !== undefined && !('dryRun' in body) && !url.searchParams.has('dryRun')
    // With TLS 1.3, the refusal of a certificate arrives after the request has been sent.
    if (isSent && isChange && !/alert.*(certificate|unknown ca)/.test(reasonOf(cause))) {
      const message = `The request was sent to ${url.href}, but no reply arrived (${reasonOf(cause)}). The change may have been made. Check that before you repeat the command.`
      throw new DataToolError('OUTCOME_UNKNOWN', message, cause)
    }
    const message = `Cannot reach ${request.url.href}: ${reasonOf(cause)}. ${addressAdvice}`
    throw new DataToolError('SERVER_UNREACHABLE', message, cause)
  }
}

export function send(
  { url, credentials, timeoutMs, method, body, agent, signal }: AdminRequest,
  sent: () => void = () => {},
): Promise<IncomingMessage> {
  const { verifyHostname = true, ...tls } = credentials.tls ?? {}
  const name = sniName(tls.servername ?? url.hostname.replaceAll(/[[\]]/g, ''))
  const authorization = authorizationOf(credentials)
  const options: RequestOptions = {
    ...tls,
    ...(name !== undefined && { servername: name }),
    ...(!verifyHostname && { checkServerIdentity: () => undefined }),
    headers: {
      ...(authorization !== undefined && { authorization }),
      ...(body !== undefined && { 'content-type': 'application/json' }),
    },
    method,
    signal,
    agent: agent ?? false,
    timeout: timeoutMs,
  }
  return new Promise((resolve, reject) => {
    let response: IncomingMessage | undefined
    const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(
      url,
      options,
      (begun) => resolve((response = begun)),
    )
    request.on('socket', (socket) => {
      if (request.reusedSocket) return sent()
      if (socket instanceof TLSSocket) verifyServerAgain(socket, tls)
      socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', sent)
    })
    request.on('timeout', () =>
      (response ?? request).destroy(new Error(`no reply for ${timeoutText(timeoutMs)}`)),
    )
    request.on('error', reject).end(body && JSON.stringify(body))
  })
}

function authorizationOf(security: ConnectionSecurity): string | undefined {
  const digest = currentDigest(security)
  if (digest === undefined) return security.tls?.cert === undefined ? undefined : 'x509'
  // Apache ZooKeeper's header format, which both servers accept, allows only printable ASCII without spaces.
  return /^[!-~]+$/.test(digest)
    ? `digest ${digest}`
    : `Basic ${Buffer.from(digest).toString('base64')}`
}

/** Stops reading once the text is longer than `lengthMax`. */
export async function readText(response: IncomingMessage, lengthMax: number): Promise<string> {
  let body = ''
  for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) {
    body += chunk
    if (body.length > lengthMax) break
  }
  return body
}

export async function readAnswer(
  response: IncomingMessage,
  lengthMax: number = answerBytesMax,
): Promise<AdminAnswer> {
  const body = await readText(response, lengthMax)
  const status = response.statusCode ?? 0
  if (body.startsWith(httpsOnly)) return { status, json: { message: `${httpsOnly} ${tlsAdvice}` } }
  return { status, json: { ...(parseJson(body) as object | undefined) } }
}

/** The server's explanation of a failure, as a sentence. */
export function errorIn({ json }: AdminAnswer): string | undefined {
  const { error, message } = json as {
    readonly error?: { readonly message?: unknown } | string
    readonly message?: unknown
  }
  const text = message ?? (typeof error === 'string' ? error : error?.message)
  return typeof text === 'string' ? `${text.replace(/\.$/, '')}.` : undefined
}
