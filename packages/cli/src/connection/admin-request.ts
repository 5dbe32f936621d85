/** The HTTP transport of the commands. Redirects are not followed, because a request carries a password. */
import { type Agent, type IncomingMessage, request as httpRequest } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import type { TLSSocket } from 'node:tls'
import {
  type Answer,
  type HttpRequest,
  parseAnswer,
  type Transport,
} from '@quorate/admin/v1/client/api-client'
import { verifyServerAgain } from '@quorate/client/node/certificates/second-verification'
import { sniName } from '@quorate/client/node/tls-transport'
import { reasonOf } from '@quorate/data-tools/reporting'
import { timeoutText } from '../arguments/duration.ts'
import { currentDigest } from './login.ts'
import type { ConnectionSecurity } from './security-options.ts'

export interface AdminServer {
  /** `--server`, if it has turned out to name client ports. A path in it is then a chroot, and not that of the admin commands. */
  readonly connectString?: string
  /** Its path is that of the admin commands. */
  readonly url: URL
  readonly credentials: ConnectionSecurity
  /** The longest time without any bytes from the server. */
  readonly timeoutMs: number
  /** Default: a new connection. */
  readonly agent?: Agent
  readonly signal?: AbortSignal
}

export interface AdminRequest extends AdminServer {
  /** The resource to request. */
  readonly url: URL
  /** Default: GET. */
  readonly method?: string
  readonly body?: HttpRequest['body']
}

/** Enough for a refusal, and for the admin commands that send no snapshot. */
export const commandAnswerLengthMax = 4_096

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

/** @param name one of ZooKeeper's admin commands */
export function commandRequest(server: AdminServer, name: string): AdminRequest {
  return { ...server, url: new URL(`${server.url.pathname}/${name}`, server.url) }
}

/** A transport for one request. It stops reading an answer once that is longer than `lengthMax`. */
export function transportTo(server: AdminServer, lengthMax: number): Transport {
  let isSent = false
  return {
    name: server.url.origin,
    async send({ method, path, body }) {
      const request = { ...server, url: new URL(path, server.url), method, body }
      const response = await send(request, () => (isSent = true))
      return { status: response.statusCode!, text: () => readAnswerText(response, lengthMax) }
    },
    failureOf(error) {
      const reason = reasonOf(error)
      // With TLS 1.3, the refusal of a certificate arrives after the request has been sent.
      return { reason, mayHaveArrived: isSent && !/alert.*(certificate|unknown ca)/.test(reason) }
    },
  }
}

export function send(
  { url, credentials, timeoutMs, method, body, agent, signal }: AdminRequest,
  sent: () => void = () => {},
): Promise<IncomingMessage> {
  const { verifyHostname = true, ...tls } = credentials.tls ?? {}
  const name = sniName(tls.servername ?? url.hostname.replaceAll(/[[\]]/g, ''))
  const authorization = authorizationOf(credentials)
  const isSecure = url.protocol === 'https:'
  const options: RequestOptions = {
    ...tls,
    ...(name !== undefined && { servername: name }),
    ...(!verifyHostname && { checkServerIdentity: () => undefined }),
    headers: {
      ...(authorization !== undefined && { authorization }),
      ...(body !== undefined && { 'content-type': body.type }),
    },
    method,
    signal,
    agent: agent ?? false,
    timeout: timeoutMs,
  }
  return new Promise((resolve, reject) => {
    let response: IncomingMessage | undefined
    const request = (isSecure ? httpsRequest : httpRequest)(url, options, (begun) =>
      resolve((response = begun)),
    )
    request.on('socket', (socket) => {
      if (request.reusedSocket) return sent()
      if (isSecure) verifyServerAgain(socket as TLSSocket, tls)
      socket.once(isSecure ? 'secureConnect' : 'connect', sent)
    })
    request.on('timeout', () =>
      (response ?? request).destroy(new Error(`no reply for ${timeoutText(timeoutMs)}`)),
    )
    request.on('error', reject).end(body?.content)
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

export async function readAnswer(response: IncomingMessage): Promise<Answer> {
  return parseAnswer(response.statusCode!, await readAnswerText(response, commandAnswerLengthMax))
}

/** The demand for HTTPS is the only refusal that is not JSON, so it is rewritten as one that is. */
async function readAnswerText(response: IncomingMessage, lengthMax: number): Promise<string> {
  const text = await readText(response, lengthMax)
  return text.startsWith(httpsOnly)
    ? JSON.stringify({ message: `${httpsOnly} ${tlsAdvice}` })
    : text
}
