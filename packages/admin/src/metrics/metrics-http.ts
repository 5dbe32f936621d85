/** Serves `metricsProvider.httpPort`, which offers nothing but `/metrics`. */
import type { LogSink } from '@quorate/server/logging/server-log'
import { RateLimiter } from '../access/rate-limiter.ts'
import { HttpError, internalError } from '../http-error.ts'
import { httpHandler, sendJson } from '../listener/http-server.ts'
import type { ConnectionHandler } from '../listener/lazy-listener.ts'
import { answerScrape } from './endpoint.ts'
import type { MetricsContext } from './reading.ts'

/** Longer than the usual scrape intervals, so that Prometheus keeps its connection. */
const idleTimeoutMs = 120_000
const requestsPerSecond = 20
const burst = 100

export function serveMetrics(context: MetricsContext, log: LogSink): ConnectionHandler {
  const rates = new RateLimiter(requestsPerSecond, burst)
  return httpHandler(idleTimeoutMs, (request, response) => {
    try {
      const address = request.socket.remoteAddress ?? ''
      if (!rates.take(address)) {
        const message = `${address} has sent more than ${requestsPerSecond} requests per second. Scrape less often.`
        throw new HttpError(429, 'TOO_MANY_REQUESTS', message, { retryAfterSeconds: 1 })
      }
      if (!answerScrape(context, request, response))
        throw new HttpError(404, 'NOT_FOUND', 'This port serves only GET /metrics.')
    } catch (cause) {
      const error = cause instanceof HttpError ? cause : internalError(cause, log)
      sendJson(response, error.status, error.body, error.headers)
    }
  })
}
