import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { plainAddress } from '@quorate/client/node/host-resolver'
import { HttpError } from '../http-error.ts'

/**
 * The address for `ip` ACLs and rate limits. As in Apache ZooKeeper, the first entry of `X-Forwarded-For` counts if that header is trusted.
 * @throws HttpError if that entry is not an address, because falling back would grant the rights of the proxy
 */
export function clientAddressOf(request: IncomingMessage, usesForwardedFor: boolean): string {
  const header = usesForwardedFor ? request.headers['x-forwarded-for'] : undefined
  if (header === undefined) return plainAddress(request.socket.remoteAddress ?? '')
  const first = String(header).split(',', 1)[0]!.trim()
  if (isIP(first) !== 0 && !first.includes('%')) return plainAddress(first)
  throw new HttpError(400, 'INVALID_REQUEST', 'X-Forwarded-For must start with an IP address.')
}
