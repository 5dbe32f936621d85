/** Servers with an admin port, and an HTTP client that can send any header. */
import { request as httpRequest, type IncomingHttpHeaders } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { type Settings, startServer, type TestServer } from '@quorate/testkit'

export const administratorLogin = 'super:test-password'
/** Headers of the administrator's requests. */
export const administrator = { authorization: `digest ${administratorLogin}` }
export const administratorSettings: Settings = {
  'DigestAuthenticationProvider.superDigest': digestId(administratorLogin),
}

/** A standalone server with an administrator and no rate limit. Its address is `adminUrl`. */
export function startAdminServer(settings: Settings = {}): Promise<TestServer> {
  return startServer({
    admin: true,
    settings: { ...administratorSettings, 'quorate.admin.requestsPerSecond': 0, ...settings },
  })
}

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
  /** The parsed body; empty unless it is JSON. */
  readonly json: Readonly<Record<string, unknown>>
}

/** Sends one request on a new connection. A `body` other than text or bytes is sent as JSON. */
export function send(
  url: string,
  { body, ...options }: RequestOptions & { readonly body?: unknown } = {},
): Promise<Answer> {
  const isRaw = body === undefined || typeof body === 'string' || body instanceof Uint8Array
  const open = url.startsWith('https:') ? httpsRequest : httpRequest
  return new Promise((resolve, reject) => {
    const request = open(url, { agent: false, ...options }, (response) => {
      response.toArray().then((chunks: Buffer[]) => {
        const { statusCode, headers } = response
        const text = Buffer.concat(chunks).toString()
        const isJson = text !== '' && headers['content-type']?.includes('json') === true
        const json = (isJson ? JSON.parse(text) : {}) as Answer['json']
        return resolve({ status: statusCode!, headers, text, json })
      }, reject)
    })
    if (!isRaw) request.setHeader('content-type', 'application/json')
    request.on('error', reject).end(isRaw ? body : JSON.stringify(body))
  })
}
