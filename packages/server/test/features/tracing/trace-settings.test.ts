import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { traceSettingsOf, type Variables } from '../../../src/features/tracing/trace-settings.ts'
import { LineLog } from '../../../../../harness/line-log.ts'

const on = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://a/p/' }
const grpc = { ...on, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' }
// prettier-ignore
const rows: readonly (readonly [string, Variables, expected: string, setting?: string])[] = [
  ['tracing is off without an endpoint', { ...grpc, OTEL_EXPORTER_OTLP_ENDPOINT: ' ' }, 'off'],
  ['the general endpoint gets a path', on, 'http://a/p/v1/traces 0.001'],
  ['the endpoint for traces is used as it is', { ...on, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://b/x' }, 'https://b/x 0.001'],
  ['the setting overrides the endpoint and the protocol', grpc, 'http://c/v1/traces 0.001', 'http://c/v1/traces'],
  ['a disabled SDK overrides the setting', { OTEL_SDK_DISABLED: 'TRUE' }, 'off', 'http://c'],
  ['the exporter none needs no warning', { ...grpc, OTEL_TRACES_EXPORTER: 'none' }, 'off'],
  ['another exporter turns tracing off', { ...on, OTEL_TRACES_EXPORTER: 'zipkin' }, 'off, warning'],
  ['grpc turns tracing off', grpc, 'off, warning'],
  ['grpc for other signals does not', { ...grpc, OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'http/protobuf' }, 'http://a/p/v1/traces 0.001'],
  ['an invalid endpoint is not quoted', { OTEL_EXPORTER_OTLP_ENDPOINT: 'u:hunter2@a:4317' }, 'off, warning'],
  ['always_on samples everything', { ...on, OTEL_TRACES_SAMPLER: 'parentbased_always_on' }, 'http://a/p/v1/traces 1'],
  ['traceidratio takes an argument', { ...on, OTEL_TRACES_SAMPLER: 'traceidratio', OTEL_TRACES_SAMPLER_ARG: '0.5' }, 'http://a/p/v1/traces 0.5'],
  ['an unknown sampler gives the default', { ...on, OTEL_TRACES_SAMPLER: 'xray' }, 'http://a/p/v1/traces 0.001, warning'],
]

for (const [name, variables, expected, setting] of rows)
  test(name, () => {
    const log = new LineLog()
    const found = traceSettingsOf(setting, variables, log)
    const text = found ? `${found.url} ${found.ratio}` : 'off'
    assert.equal(text + ', warning'.repeat(log.lines.length), expected)
    assert.doesNotMatch(JSON.stringify(log.lines), /hunter2/)
  })

test('the effective settings and notices hide the endpoint', () => {
  const line = 'quorate.traces.endpoint=https://u:hunter2@a'
  const text = `dataDir=data\nclientPort=0\n${line}/old\n${line}`
  const { config, ...shown } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  assert.equal(config.tracesEndpoint, 'https://u:hunter2@a')
  assert.doesNotMatch(JSON.stringify(shown), /hunter2/)
})
