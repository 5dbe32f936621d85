/** A collector on the loopback interface that decodes OTLP/HTTP. The field numbers are those of opentelemetry/proto/trace/v1/trace.proto. */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { createServer as createSecureServer, type ServerOptions } from 'node:https'
import type { AddressInfo } from 'node:net'

export interface Span {
  readonly traceId: string
  readonly id: string
  /** Empty for a root span. */
  readonly parentId: string
  readonly name: string
  readonly startMs: number
  readonly durationMs: number
  /** They include those of the resource. */
  readonly attributes: Readonly<Record<string, string | number>>
  /** The message of a failed span's status. */
  readonly error: string | undefined
}

export interface OtlpReceiver extends AsyncDisposable {
  readonly url: string
  readonly spans: Span[]
  readonly requests: (Pick<IncomingMessage, 'url' | 'headers'> & { readonly body: Buffer })[]
  /** The HTTP status of the next replies. With 0, there is no reply. */
  status: number
}

export async function startOtlpReceiver(tls?: ServerOptions): Promise<OtlpReceiver> {
  const server = tls ? createSecureServer(tls) : createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const receiver: OtlpReceiver = {
    url: `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    spans: [],
    requests: [],
    status: 200,
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
  server.on('request', (request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const body = Buffer.concat(chunks)
      receiver.requests.push({ url: request.url, headers: request.headers, body })
      if (receiver.status === 200) receiver.spans.push(...fields(body, 1).flatMap(spansOf))
      if (receiver.status !== 0) response.writeHead(receiver.status).end()
    })
  })
  return receiver
}

function spansOf(resourceSpans: Buffer): Span[] {
  return fields(resourceSpans, 2, 2).map((span) => {
    const hex = (field: number): string => fields(span, field)[0]?.toString('hex') ?? ''
    const time = (field: number): number => Number(fields(span, field)[0]!.readBigUInt64LE()) / 1e6
    const pairs = [...fields(resourceSpans, 1, 1), ...fields(span, 9)].map((pair) => {
      const [text, flag, integer] = [1, 2, 3].map((kind) => fields(pair, 2, kind)[0])
      const value = text?.toString() ?? varint((flag ?? integer)!, 0)[0]
      return [fields(pair, 1).join(), value] as const
    })
    return {
      traceId: hex(1),
      id: hex(2),
      parentId: hex(4),
      name: fields(span, 5).join(),
      startMs: time(7),
      durationMs: time(8) - time(7),
      attributes: Object.fromEntries(pairs),
      error: fields(span, 15, 2)[0]?.toString(),
    }
  })
}

/** The values at a path of field numbers in a Protocol Buffers message. */
function fields(message: Buffer, ...[field, ...rest]: readonly number[]): Buffer[] {
  if (field === undefined) return [message]
  const found: Buffer[] = []
  for (let at = 0; at < message.length;) {
    const [tag, start] = varint(message, at)
    const [length, next] = varint(message, start)
    at = { 0: next, 1: start + 8, 2: next + length, 5: start + 4 }[tag & 7]!
    const value = message.subarray((tag & 7) === 2 ? next : start, at)
    if (tag >> 3 === field) found.push(...fields(value, ...rest))
  }
  return found
}

function varint(bytes: Buffer, at: number): [value: number, end: number] {
  const byte = bytes[at] ?? 0
  if (byte < 128) return [byte, at + 1]
  const [high, end] = varint(bytes, at + 1)
  return [byte - 128 + 128 * high, end]
}
