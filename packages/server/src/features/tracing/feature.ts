/** Tracing: exports the spans of sampled and slow requests. The tracer's code is loaded only if tracing is on. */
import type { FeatureWith } from '../../core/feature.ts'
import type { TxnTracer } from '../../core/tracer.ts'
import type { ServerOptions } from '../../lifecycle/server-inputs.ts'
import type { GroupParts } from '../../partitions/group-server.ts'
import type { ServerTracer } from './server-tracer.ts'
import { traceSettingsOf } from './trace-settings.ts'

/** Undefined unless tracing is on. */
export type TracingView = ServerTracer | undefined

export async function tracingFeature(options: ServerOptions): Promise<FeatureWith<TracingView>> {
  const { config, ensemble, log, traceEnvironment = {} } = options
  const settings = traceSettingsOf(config.tracesEndpoint, traceEnvironment, log)
  if (settings === undefined) return { view: undefined }
  const module = await import('./server-tracer.ts')
  const serverId = ensemble?.serverId ?? 0
  const ensembleName = config.ensembleNames?.[0]
  const tracer = new module.ServerTracer({ ...settings, log, serverId, ensembleName }, config)
  return { view: tracer, close: () => tracer.stop() }
}

/** Times the transactions of a data group, and reports them to the server's tracer. Undefined unless tracing is on. */
export async function groupTracer({ setup, report }: GroupParts): Promise<TxnTracer | undefined> {
  const { config, traceRatio: ratio } = setup
  if (ratio === undefined) return undefined
  const { TxnTimer } = await import('./txn-timer.ts')
  return new TxnTimer({ config, ratio, timed: (timing) => report({ type: 'timing', timing }) })
}
