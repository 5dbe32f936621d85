/** Keys for operating a server: four-letter words, logs, metrics, audit. */
import {
  type ConfigKey,
  choice,
  integer,
  keysOf,
  list,
  milliseconds,
  onOff,
  port,
  text,
} from './config-key.ts'

export const drainTimeoutMsDefault = 10_000

const pauses = 'Quorate always logs long pauses'

export const operationKeys: readonly ConfigKey[] = keysOf('operation', [
  {
    name: '4lw.commands.whitelist',
    isReloadable: true,
    kind: list('comma-separated four-letter commands, or *'),
    default: 'srvr',
    doc: 'Four-letter commands that the server answers. `srvr` is always enabled. The command `auto` is enabled if autopilot or autoscaling is on. `*` enables all except `csnp`, `rqld` and `ydld`, which [must be named](diagnostics.md#words-of-clickhouse-keeper).',
  },
  {
    name: 'quorate.logLevel',
    isReloadable: true,
    kind: choice('trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'),
    default: 'info',
    doc: 'Minimum level of log messages. `--log-level` also sets it.',
  },
  {
    name: 'quorate.logFormat',
    kind: choice('auto', 'json', 'text'),
    default: 'auto',
    doc: "Format of the [log](log-events.md). `auto` is text on a terminal and in systemd's journal, and JSON elsewhere.",
  },
  {
    name: 'quorate.drainTimeout',
    isReloadable: true,
    kind: milliseconds(0),
    default: String(drainTimeoutMsDefault),
    doc: 'Time allowed for a server that is [draining](membership.md#draining) or stopping to transfer its leadership and move its clients. With 0, a stop signal stops the server at once.',
  },
  {
    name: 'metricsProvider.className',
    kind: text('a class name'),
    default: 'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider',
    property: 'none',
    doc: 'The value `org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider` opens a separate port for [metrics](metrics.md), even if the admin server is disabled.',
  },
  {
    name: 'metricsProvider.httpHost',
    kind: text('an address'),
    default: '0.0.0.0',
    property: 'none',
    doc: 'Address of the metrics port.',
  },
  {
    name: 'metricsProvider.httpPort',
    kind: port,
    default: '7000',
    property: 'none',
    doc: 'The metrics port; 0 selects a free port. If it is in use, the start fails.',
  },
  {
    name: 'metricsProvider.exportJvmInfo',
    kind: onOff,
    default: 'true',
    property: 'none',
    doc: 'Whether JVM metrics are exported.',
    unneeded: 'Quorate has no JVM, and always exports the metrics of its process',
  },
  {
    name: 'metricsProvider.*',
    kind: text('as documented for the provider'),
    property: 'none',
    doc: 'Other settings of the metrics provider.',
    inert: 'the metrics port has no worker threads and no TLS; for HTTPS, scrape the admin port',
  },
  {
    name: 'audit.enable',
    kind: onOff,
    default: 'false',
    doc: 'Whether changes and failed attempts are written to the [audit log](../security/audit.md).',
  },
  {
    name: 'quorate.audit.file',
    kind: text('a file'),
    doc: 'File of the audit log. Default: `zookeeper_audit.log` in `dataDir`.',
  },
  {
    name: 'quorate.audit.fileSizeInKb',
    kind: integer(0),
    default: '102400',
    doc: 'Size at which the server rotates the audit log. With 0, rotation is left to another program.',
  },
  {
    name: 'quorate.audit.retainCount',
    kind: integer(1, 1_000),
    default: '10',
    doc: 'Number of rotated audit logs to keep.',
  },
  {
    name: 'audit.impl.class',
    kind: text('a Java class'),
    doc: 'Class that writes the audit log.',
    inert: 'Quorate cannot load Java classes and writes the audit log to quorate.audit.file',
  },
  {
    name: 'pathStats.*',
    kind: text('as documented for path statistics'),
    doc: 'Sampling of the most requested paths.',
    unneeded: 'Quorate does not collect path statistics',
  },
  {
    name: 'jvm.pause.monitor',
    kind: onOff,
    default: 'false',
    property: 'none',
    doc: 'Whether process pauses are logged.',
    unneeded: pauses,
  },
  {
    name: 'jvm.pause.info-threshold.ms',
    kind: milliseconds(0),
    default: '1000',
    property: 'none',
    doc: 'Minimum pause that is logged at info level.',
    unneeded: pauses,
  },
  {
    name: 'jvm.pause.warn-threshold.ms',
    kind: milliseconds(0),
    default: '10000',
    property: 'none',
    doc: 'Minimum pause that is logged as a warning.',
    unneeded: pauses,
  },
  {
    name: 'jvm.pause.sleep.time.ms',
    kind: milliseconds(1),
    default: '500',
    property: 'none',
    doc: 'Interval between checks for pauses.',
    unneeded: pauses,
  },
])
