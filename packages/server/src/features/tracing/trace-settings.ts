/** Reads `quorate.traces.endpoint` and the OpenTelemetry variables that decide whether and what a server traces. The SDK reads the others. */
import type { LogSink } from '../../logging/server-log.ts'

export type Variables = Readonly<Record<string, string | undefined>>

export interface TraceSettings {
  /** It may contain credentials. */
  readonly url: string
  /** The sampled fraction of the requests. */
  readonly ratio: number
  readonly variables: Variables
}

const defaultRatio = 0.001

/** The variables may be meant for other programs, so an unusable one is only a warning. @returns undefined if tracing is off */
export function traceSettingsOf(
  setting: string | undefined,
  variables: Variables,
  log: LogSink,
): TraceSettings | undefined {
  const read = (name: string): string | undefined => variables[`OTEL_${name}`]?.trim() || undefined
  const word = (name: string): string | undefined => read(name)?.toLowerCase()
  const warn = (message: string): undefined => {
    log.write({ level: 'warn', code: 'TRACE_SETTING_IGNORED', message })
  }
  const exact = setting === undefined ? read('EXPORTER_OTLP_TRACES_ENDPOINT') : undefined
  const endpoint = setting ?? exact ?? read('EXPORTER_OTLP_ENDPOINT')
  const exporters = word('TRACES_EXPORTER') ?? 'otlp'
  if (!endpoint || word('SDK_DISABLED') === 'true' || exporters === 'none') return undefined
  const protocol = word('EXPORTER_OTLP_TRACES_PROTOCOL') ?? word('EXPORTER_OTLP_PROTOCOL')
  if (setting === undefined && (!exporters.includes('otlp') || /^(?!http\/)./.test(protocol ?? '')))
    return warn(
      "Tracing is off: the server exports only OTLP over HTTP, but OTEL_TRACES_EXPORTER or OTEL_EXPORTER_OTLP_[TRACES_]PROTOCOL asks for something else, such as grpc. Set quorate.traces.endpoint to the collector's HTTP port, usually 4318.",
    )
  const url = /^https?:\/\//i.test(endpoint) ? URL.parse(endpoint) : null
  if (url === null)
    return warn(
      `Tracing is off: ${setting === undefined ? 'OTEL_EXPORTER_OTLP_[TRACES_]ENDPOINT' : 'quorate.traces.endpoint'} must be a URL such as http://collector:4318.`,
    )
  if (exact === undefined) url.pathname = url.pathname.replace(/(\/v1\/traces)?\/?$/, '/v1/traces')
  const ratio = ratioOf(word('TRACES_SAMPLER'), read('TRACES_SAMPLER_ARG'))
  if (ratio >= 0 && ratio <= 1) return { url: url.href, ratio, variables }
  warn(
    `OTEL_TRACES_SAMPLER must be always_on, always_off or traceidratio, and OTEL_TRACES_SAMPLER_ARG from 0 to 1. The server samples ${defaultRatio} of the requests.`,
  )
  return { url: url.href, ratio: defaultRatio, variables }
}

function ratioOf(sampler: string | undefined, argument: string | undefined): number {
  if (sampler === undefined) return Number(argument ?? defaultRatio)
  // A request never has a parent span.
  const name = sampler.replace(/^parentbased_/, '')
  return { always_on: 1, always_off: 0, traceidratio: Number(argument ?? 1) }[name] ?? NaN
}
