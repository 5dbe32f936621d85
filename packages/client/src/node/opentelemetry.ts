/** A bridge from the client's diagnostics channels to OpenTelemetry. The application passes in the OpenTelemetry API. */
import { createHash } from 'node:crypto'
import { tracingChannel } from 'node:diagnostics_channel'
import { tracedCallKey } from '@quorate/protocol/client/trace-keys'
import { callChannelName, type CallMessage } from './diagnostics-tracer.ts'
import type { ZooKeeperErrorCode } from '../zookeeper-error.ts'

/** The part of `@opentelemetry/api` that {@link traceCalls} uses. */
export interface OpenTelemetryApi {
  readonly trace: {
    getTracer(name: string): {
      startSpan(
        name: string,
        options: { readonly kind: number; readonly attributes: Record<string, string | number> },
      ): OpenTelemetrySpan
    }
  }
}

/** The part of an OpenTelemetry span that {@link traceCalls} uses. */
export interface OpenTelemetrySpan {
  setAttribute(name: string, value: string): unknown
  recordException(error: Error): void
  setStatus(status: { readonly code: number; readonly message?: string }): unknown
  addLink?(link: { context: { traceId: string; spanId: string; traceFlags: number } }): unknown
  end(): void
}

interface StartedSpan {
  readonly span: OpenTelemetrySpan
  readonly wallMs: number
}

const spanKindClient = 2
const statusError = 2
/** These replies report the state of a node or watch. Recipes and compare-and-set loops get them in normal operation. */
const ordinaryCodes: ReadonlySet<ZooKeeperErrorCode> = new Set([
  'NoNode',
  'NodeExists',
  'BadVersion',
  'NotEmpty',
  'NoWatcher',
])

/**
 * Creates an OpenTelemetry span for each request of every client in this process. Its parent is the span that is active when the call is
 * made. It links to the servers' trace of the request, which exists if they found it slow or sampled it.
 *
 * A rejected request has its error code in `db.response.status_code`. Its span is an error unless that code is `NoNode`, `NodeExists`,
 * `BadVersion`, `NotEmpty` or `NoWatcher`.
 *
 *     import * as api from '@opentelemetry/api'
 *     const stop = traceCalls(api)
 *
 * @returns a function that stops the tracing
 */
export function traceCalls(api: OpenTelemetryApi): () => void {
  const tracer = api.trace.getTracer('@quorate/client')
  const startedByCall = new WeakMap<CallMessage, StartedSpan>()
  const subscriber = {
    start(call: CallMessage) {
      const attributes = attributesOf(call)
      const span = tracer.startSpan(`zookeeper ${call.op}`, { kind: spanKindClient, attributes })
      startedByCall.set(call, { span, wallMs: Date.now() })
    },
    asyncEnd(call: CallMessage) {
      const started = startedByCall.get(call)
      if (started === undefined) return
      const { span, wallMs } = started
      if (call.error !== undefined) span.setAttribute('db.response.status_code', call.error.code)
      if (call.error !== undefined && !ordinaryCodes.has(call.error.code)) {
        span.setAttribute('error.type', call.error.code)
        span.recordException(call.error)
        span.setStatus({ code: statusError, message: call.error.message })
      }
      if (call.requestId !== undefined) {
        const xid = Number(call.requestId.split('/')[1])
        const id = createHash('sha256').update(tracedCallKey(xid, wallMs)).digest('hex')
        const context = { traceId: id.slice(0, 32), spanId: id.slice(32, 48), traceFlags: 0 }
        span.addLink?.({ context })
      }
      span.end()
    },
  }
  const calls = tracingChannel<unknown, CallMessage>(callChannelName)
  calls.subscribe(subscriber as Parameters<typeof calls.subscribe>[0])
  return () => {
    calls.unsubscribe(subscriber as Parameters<typeof calls.unsubscribe>[0])
  }
}

/** The names follow OpenTelemetry's semantic conventions for databases. */
function attributesOf({ op, path, server }: CallMessage): Record<string, string | number> {
  return {
    'db.system.name': 'zookeeper',
    'db.operation.name': op,
    ...(path === undefined ? {} : { 'zookeeper.path': path }),
    ...(server === undefined ? {} : { 'server.address': server.host, 'server.port': server.port }),
  }
}
