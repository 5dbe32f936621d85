/** The entry point of the export thread. It receives parts of traces, or undefined to stop, and reports the outcome of each export. */
import { hostname } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import {
  ROOT_CONTEXT,
  type SpanContext,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from '@opentelemetry/api'
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto'
import * as resources from '@opentelemetry/resources'
import * as sdk from '@opentelemetry/sdk-trace'
import type { WorkerOptions } from './export-thread.ts'
import type { SpanTree, TracePart } from './trace-spans.ts'

const port = parentPort!
const { url, serverId, ensemble, version } = workerData as WorkerOptions
const exporter = new OTLPTraceExporter({ url })
const processor = new sdk.BatchSpanProcessor({
  exporter: {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        port.postMessage(result.code ? causeOf(result.error) : undefined)
        done(result)
      }),
    shutdown: () => exporter.shutdown(),
  },
  scheduledDelayMillis: 0,
  maxQueueSize: 4_096,
})
/** The IDs of the span that is being created. */
const next = { traceId: '', spanId: '' }
const randomIds = new sdk.RandomIdGenerator()
const detectors = [resources.resourceAttributesEnvDetector, resources.serviceNameEnvDetector]
const provider = new sdk.TracerProvider({
  resource: resources
    .resourceFromAttributes({
      'service.name': 'quorate',
      'service.version': version,
      'service.instance.id': String(serverId),
      'host.name': hostname(),
      ...(ensemble !== undefined && { 'quorate.ensemble': ensemble }),
    })
    .merge(resources.detectResources({ detectors })),
  sampler: new sdk.AlwaysOnSampler(),
  idGenerator: { generateTraceId: () => next.traceId, generateSpanId: () => next.spanId },
  spanProcessors: [processor],
})
const tracer = provider.getTracer('@quorate/server', version)
let originMs = performance.timeOrigin

/** An error's message may quote the endpoint, a header or the collector's reply. */
function causeOf(error: (Error & { readonly code?: string | number }) | undefined): string {
  if (typeof error?.code === 'number') return `HTTP status ${error.code}`
  if (error?.code === 'HPE_INVALID_CONSTANT')
    return 'the reply is not HTTP/1.1, so the port may be for gRPC; the HTTP port is usually 4318'
  return error?.code ?? 'the collector is overloaded or does not answer'
}

function record(tree: SpanTree, parent: SpanContext, isRoot = false): void {
  next.traceId = parent.traceId
  next.spanId = isRoot ? parent.spanId : randomIds.generateSpanId()
  const kind = isRoot ? SpanKind.SERVER : SpanKind.INTERNAL
  const options = { kind, root: isRoot, startTime: originMs + tree.startMs }
  const span = tracer.startSpan(tree.name, options, trace.setSpanContext(ROOT_CONTEXT, parent))
  if (tree.error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: tree.error })
  span.setAttributes(tree.attributes ?? {}).end(originMs + tree.endMs)
  for (const child of tree.children ?? []) record(child, span.spanContext())
}

port.on('message', (parts: readonly TracePart[] | undefined): void => {
  if (parts === undefined) return void provider.shutdown().finally(() => process.exit())
  // The origin is more precise than Date, but does not follow a step of the clock.
  const beforeMs = performance.now()
  const wallMs = Date.now()
  const afterMs = performance.now()
  if (wallMs < originMs + beforeMs - 2 || wallMs > originMs + afterMs + 2)
    originMs = wallMs - afterMs
  for (const { traceId, rootId: spanId, isRoot, spans } of parts)
    for (const it of spans) record(it, { traceId, spanId, traceFlags: TraceFlags.SAMPLED }, isRoot)
})
