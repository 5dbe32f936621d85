/** Ends the streams, downloads and uploads of an administrator whose password a reload has replaced. */
import type { Socket } from 'node:net'
import { digestIdBy } from '@quorate/protocol/client/digest-auth'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { replicaOptionsOf } from '@quorate/server/lifecycle/server-options'
import type { FastifyInstance } from 'fastify'
import { parseAuthorization } from '../access/credentials.ts'
import type { AdminContext } from '../admin-context.ts'

export function closeEndedLogins(app: FastifyInstance, context: AdminContext): void {
  const { digestHash } = replicaOptionsOf(context.config)
  /** The administrator's requests in flight, and the password's identity at the last of them. */
  const useBySocket = new Map<Socket, { count: number; id: string }>()
  const digestIn = (header: string): string => {
    const read = (): string => parseAuthorization(header, { digest: true, x509: true }) ?? ''
    return ifReadable(() => digestIdBy(digestHash, read())) ?? ''
  }
  app.addHook('onRequest', async ({ headers, routeOptions, raw: { socket } }, reply) => {
    const id = context.superDigest()
    // A reload must deliver its report.
    if (!id || !headers.authorization || routeOptions.url === '/v1/reload') return
    if (socket.destroyed || !secretTextsEqual(digestIn(headers.authorization), id)) return
    if (!useBySocket.has(socket)) socket.once('close', () => useBySocket.delete(socket))
    useBySocket.set(socket, { count: (useBySocket.get(socket)?.count ?? 0) + 1, id })
    reply.raw.once('finish', () => useBySocket.has(socket) && useBySocket.get(socket)!.count--)
  })
  context.reloader?.follow(() => {
    for (const [socket, { count, id }] of useBySocket)
      if (count > 0 && id !== context.superDigest()) socket.destroy()
  })
}
