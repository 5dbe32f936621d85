import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveLines, warningsOf } from '../config-fixture.ts'

const port = '-Dcom.sun.management.jmxremote.port=9999'

function lostIn(...sources: Parameters<typeof resolveLines>): string {
  return resolveLines(...sources)
    .notices.filter(({ code }) => code === 'CONFIG_MONITORING_LOST')
    .map(({ level, message }) => `${level} ${message}`)
    .join('\n')
}

it('warns once of JMX, wherever it is turned on', () => {
  const once = /^warn .* JMX .*\/metrics.*$/
  for (const file of ['java.env', 'zookeeper-env.sh', 'environment'])
    for (const script of [
      `SERVER_JVMFLAGS="${port} -Dcom.sun.management.jmxremote.ssl=false"`,
      'JVMFLAGS="-Dcom.sun.management.jmxremote.port=$(cat port)"',
      'JAVA_OPTS=-Dcom.sun.management.config.file=/c/management.properties',
      `if [ "$1" = start ]; then JVMFLAGS="$JVMFLAGS ${port}"; fi`,
      `MORE="${port}"\n[ -f x ] && JVMFLAGS="$MORE"`,
      `[ -f x ] && MORE="${port}"\nJVMFLAGS="$MORE"`,
      'JVMFLAGS=@/c/options',
      'export JMXPORT=9999 JMXDISABLE=false',
      '[ -f x ] && JMXPORT=9999',
      'JMXLOCALONLY=false',
    ])
      assert.match(
        lostIn('', { files: { [`/c/${file}`]: script, '/c/options': port } }),
        once,
        script,
      )
  for (const environment of [{ JMXPORT: '1' }, { JMX_PORT: '1' }, { KAFKA_JMX_OPTS: port }])
    assert.match(lostIn('', { environment }), once)
})

it('names each agent without its options, which may be secrets', () => {
  const JVMFLAGS =
    '-javaagent:/a/jolokia.jar=password=b/walnut -javaagent:jmx_prometheus.jar=7071:c.yml -agentpath:/libprofiler.so -XX:StartFlightRecording'
  const text = lostIn('', { environment: { JVMFLAGS } })
  assert.match(text, /jolokia\.jar .*\n.*jmx_prometheus\.jar .*\n.*libprofiler\.so .*\n.*Flight/)
  assert.doesNotMatch(text, /walnut/)
})

it('is silent about JMX that is off, at its default or only for clients', () => {
  for (const script of [
    'JMXLOCALONLY=true',
    'JMXPORT=',
    'JMXPORT=9999\nJMXDISABLE=true',
    `# JVMFLAGS=${port}`,
    `JVMFLAGS=${port}\nJVMFLAGS=-Xmx1g`,
    `[ -f x ] && CLIENT_JVMFLAGS=${port}`,
    'JVMFLAGS="-Dcom.sun.management.jmxremote=false -Dzookeeper.jmx.log4j.disable=true"',
  ])
    assert.equal(lostIn('', { files: { '/c/java.env': script } }), '', script)
})

it('reports the metrics and logs that need a JVM', () => {
  const key = 'metricsProvider.className'
  const prometheus = `${key}=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n`
  assert.match(lostIn(prometheus), /^info .*jvm_/)
  assert.match(lostIn(`${prometheus}metricsProvider.exportJvmInfo=true`), /^warn .*jvm_/)
  assert.equal(lostIn(`${prometheus}metricsProvider.exportJvmInfo=false`), '')
  assert.match(warningsOf(resolveLines(`${key}=com.example.Statsd`)), /cannot load Java classes/)
  assert.match(
    lostIn('', { environment: { JVMFLAGS: '-Xlog:gc*:file=gc.log' } }),
    /^info .*garbage/,
  )
})
