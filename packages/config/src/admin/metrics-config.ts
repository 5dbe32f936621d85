/** The `metricsProvider.*` keys, which configure a separate port for Prometheus. */
import { describeSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'

export interface MetricsPortConfig {
  readonly address: string
  /** 0: any free port. */
  readonly port: number
}

const prometheusProvider = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
const providersWithoutPort = new Set([
  'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider',
  'org.apache.zookeeper.metrics.impl.NullMetricsProvider',
])

/** @returns undefined unless the Prometheus provider is selected */
export function metricsPortOf(settings: Settings): MetricsPortConfig | undefined {
  const className = settings.bareText('metricsProvider.className')
  if (className === prometheusProvider) {
    noticeJvmMetrics(settings)
    return {
      address: settings.bareText('metricsProvider.httpHost').replace(/^\[(.*)\]$/, '$1'),
      port: settings.integer('metricsProvider.httpPort'),
    }
  }
  const portKeys = settings.keys.filter(({ name }) => name.startsWith('metricsProvider.http'))
  for (const key of portKeys) settings.markUnused(key)
  const [ignored] = providersWithoutPort.has(className)
    ? portKeys.flatMap(({ name }) => settings.raw(name))
    : settings.raw('metricsProvider.className')
  if (ignored !== undefined) {
    const reason = providersWithoutPort.has(className)
      ? ''
      : ', because Quorate cannot load Java classes. Monitoring that depends on this provider gets no metrics'
    settings.warn(
      'CONFIG_KEY_INERT',
      `${describeSetting(ignored)} has no effect${reason}. To open a metrics port, set metricsProvider.className=${prometheusProvider}.`,
    )
  }
  return undefined
}

/** Apache ZooKeeper exports them by default. That is only a note, because new Quorate servers select this provider too. */
function noticeJvmMetrics(settings: Settings): void {
  const [setting] = settings.raw('metricsProvider.exportJvmInfo')
  if (setting !== undefined && settings.bare(setting).toLowerCase() !== 'true') return
  settings.notice({
    level: setting === undefined ? 'info' : 'warn',
    code: 'CONFIG_MONITORING_LOST',
    message:
      'The metrics port has no jvm_ metrics, because Quorate has no JVM. Move any alerts on them to the process_ metrics, and set metricsProvider.exportJvmInfo=false.',
  })
}
