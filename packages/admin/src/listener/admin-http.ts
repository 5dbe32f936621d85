/** Serves the admin port. Probes and scrapes are answered here, so a server that receives nothing else never loads the framework. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { HttpsAcceptor } from '@quorate/security/tls/https-acceptor'
import { describeDataProblem } from '@quorate/server/monitoring/data-problems'
import { clientAddressOf } from '../access/client-address.ts'
import { RateLimiter } from '../access/rate-limiter.ts'
import type { AdminContext } from '../admin-context.ts'
import type { LoadedApp } from '../app/create-app.ts'
import { loadApp } from '../app/load-app.ts'
import { HttpError, internalError } from '../http-error.ts'
import { httpHandler, sendJson } from './http-server.ts'
import { acceptWithTls } from './https.ts'
import type { ConnectionHandler } from './lazy-listener.ts'

/** An address may spend the allowance of this many seconds at once. */
const burstSeconds = 5

export function serveAdmin(
  context: AdminContext,
  https: HttpsAcceptor | undefined,
): ConnectionHandler {
  const { admin, log } = context
  const { requestsPerSecond } = admin
  const rates = new RateLimiter(requestsPerSecond, burstSeconds * requestsPerSecond)
  let app: Promise<LoadedApp> | undefined

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (answerProbe(context, request, response)) return
    // Behind a load balancer, a client cannot otherwise tell which member has answered.
    const serverId = context.parts()?.core.inspection.serverId
    if (serverId !== undefined) response.setHeader('quorate-server-id', serverId)
    const address = clientAddressOf(request, admin.usesForwardedFor)
    if (requestsPerSecond > 0 && !rates.take(address)) {
      const message = `${address} has sent more than ${requestsPerSecond} requests per second. Slow down, or raise quorate.admin.requestsPerSecond.`
      throw new HttpError(429, 'TOO_MANY_REQUESTS', message, { retryAfterSeconds: 1 })
    }
    if (request.url?.startsWith('/metrics') === true) {
      const { answerScrape } = await import('../metrics/endpoint.ts')
      await nextIteration()
      if (answerScrape(context, request, response)) return
    }
    app ??= loadApp(context)
    const loaded = await app.catch((error: unknown) => {
      app = undefined
      throw error
    })
    await loaded.route(request, response)
  }

  const http = httpHandler(admin.idleTimeoutMs, (request, response) => {
    handle(request, response).catch((cause: unknown) => {
      const error = cause instanceof HttpError ? cause : internalError(cause, log)
      sendJson(response, error.status, error.body, error.headers)
    })
  })
  return {
    accept: (socket) =>
      https === undefined ? http.accept(socket) : acceptWithTls(socket, https, context, http),
    async close() {
      await http.close()
      await (await app?.catch(() => undefined))?.close()
    },
  }
}

const messagesByReason = {
  STARTING: 'The server is loading its data.',
  NO_QUORUM:
    'The server is not part of a quorum. It is electing a leader or synchronizing with one.',
  READ_ONLY: 'The server serves only reads, because it has no quorum or its disk is full.',
  DRAINING:
    'The server accepts no clients, because it is drained, stopping or leaving the ensemble.',
  NOT_SERVING: 'The server is stopping, or cannot write its transaction log.',
  DISK_FULL: 'The server is a voter, but cannot vote because its disk is full.',
  DISK_STALLED: 'Writes to the transaction log do not complete. Check the disk of dataLogDir.',
  DAMAGED:
    'The data of this server, or of one of its partition groups, is damaged and awaits a repair from the other servers. Keep its files, and run "quorate status".',
  DIVERGED:
    'This server, or one of its partition groups, has another history than other servers. Keep its files, and run "quorate status".',
  VERIFYING:
    'The server has loaded a tree with an unexpected digest, and is comparing it with those of the other servers.',
  LAGGING:
    'The server has fallen behind its leader. Check the link from the leader, and the load of this server.',
  COMMITS_STALLED:
    'Writes are on the disk of this server, but are not being committed. Check the disks and links of the other voters.',
  CATCHING_UP: "The server's replicas of partition groups are not all in sync yet.",
  JOINING:
    'The ensemble is waiting for this server to become a voter, or to take its replicas of partition groups.',
  WRITES_STOPPED:
    'Writes are stopped for a merge. Finish it, or run "quorate partitions merge --cancel".',
} as const

/**
 * Answers `/livez` and `/readyz`. They need no credentials, accept any `Host` and are not rate-limited.
 * @returns false if the request is not a probe
 */
function answerProbe(
  context: AdminContext,
  { method, url = '' }: IncomingMessage,
  response: ServerResponse,
): boolean {
  if (method !== 'GET' && method !== 'HEAD') return false
  const [path] = url.split('?', 1)
  if (path === '/livez') {
    context.parts()?.core.syncPolicy.livenessProbed()
    sendJson(response, 200, { live: true })
  } else if (path === '/readyz') {
    const reason = whyNotReady(context)
    if (reason === undefined) sendJson(response, 200, { ready: true, mode: context.server()!.mode })
    else
      sendJson(response, 503, { ready: false, code: reason, message: messageOf(reason, context) })
  } else return false
  return true
}

function messageOf(reason: keyof typeof messagesByReason, context: AdminContext): string {
  const problems = context.server()?.parts?.core.inspection.health.dataProblems
  const diverged = reason === 'DIVERGED' && problems?.find(({ state }) => state === 'diverged')
  return diverged ? describeDataProblem(diverged) : messagesByReason[reason]
}

function whyNotReady(context: AdminContext): keyof typeof messagesByReason | undefined {
  const server = context.server()
  if (server === undefined) return 'STARTING'
  if (server.parts !== undefined) return server.parts.core.inspection.health.notReady
  if (server.mode === 'read-only') return 'READ_ONLY'
  return server.mode === undefined ? 'NOT_SERVING' : undefined
}
