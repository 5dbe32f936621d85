/** Calls the admin API of a Quorate server process as its administrator. */
import { digestId } from '@quorate/protocol/client/digest-auth'
import type { ServerProcess } from './server-process.ts'

export const adminLogin = 'super:harness'

/** The keys of zoo.cfg that `adminRequest` needs. */
export const adminSettings: Readonly<Record<string, string>> = {
  'admin.enableServer': 'true',
  'admin.serverPort': '0',
  'DigestAuthenticationProvider.superDigest': digestId(adminLogin),
}

/**
 * Sends a request with this body, or a GET request without one.
 * @throws Error unless the status is 200
 */
export async function adminRequest(
  server: ServerProcess,
  path: string,
  body?: object,
  method = 'POST',
): Promise<void> {
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const post = body === undefined ? {} : { method, body: JSON.stringify(body) }
  const headers = { authorization: `digest ${adminLogin}`, 'content-type': 'application/json' }
  const response = await fetch(origin + path, { headers, ...post })
  const text = await response.text()
  if (!response.ok) throw new Error(`${path} on ${server.name}: ${response.status} ${text}`)
}
