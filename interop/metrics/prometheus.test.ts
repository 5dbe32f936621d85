/** A real Prometheus with the files of deploy/, scraping three servers that have only a metrics port. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { ChildProgram } from '../../harness/child-program.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePort } from '../../harness/ports.ts'
import { runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { eventually } from '../../harness/wait.ts'

const deploy = join(import.meta.dirname, '../../deploy')

interface Dashboard {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[]
}

function promtool(args: readonly string[], input = '') {
  return runProgram({ command: 'promtool', args, input, timeoutMs: 60_000 })
}

describe('promtool', () => {
  for (const [command, subject, file] of [
    ['test', 'rules', 'alerts.test.yml'],
    ['check', 'config', 'prometheus.yml'],
  ] as const) {
    it(`accepts ${file}`, async () => {
      const result = await promtool([command, subject, join(deploy, 'prometheus', file)])
      assert.equal(result.status, 0, result.output + result.errors)
    })
  }
})

describe('Prometheus scraping an ensemble', () => {
  const directory = scratchDirectory('prometheus')
  let ensemble: Ensemble | undefined
  let prometheus: ChildProgram | undefined
  let address: string
  let targets: string[]

  /** @returns the values of the resulting series */
  async function query(expression: string): Promise<number[]> {
    const url = `http://${address}/api/v1/query?query=${encodeURIComponent(expression)}`
    const response = await fetch(url)
    const text = await response.text()
    assert.equal(response.status, 200, `${expression}: ${text}`)
    const { data } = JSON.parse(text) as { data: { result: { value: [number, string] }[] } }
    return data.result.map(({ value }) => Number(value[1]))
  }

  async function awaitSeries(expression: string): Promise<void> {
    const wait = { what: expression, timeoutMs: 90_000, explain: () => prometheus!.logTail() }
    // Queries fail while Prometheus starts.
    await eventually(wait, async () => (await query(expression).catch(() => []))[0])
  }

  before(async () => {
    ensemble = await Ensemble.start({
      voters: ['quorate', 'quorate', 'quorate'],
      configuration: [
        'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
        'metricsProvider.httpHost=127.0.0.1',
        'metricsProvider.httpPort=0',
        'quorate.autopilot=true',
        'quorate.zone=east',
        'quorate.storage=rocksdb',
      ],
    })
    targets = await Promise.all(
      ensemble.members.map(
        async ({ program }) => (await program.awaitOutput(/http:\/\/([\d.:]+)\/metrics/))[1]!,
      ),
    )
    address = `127.0.0.1:${await freePort()}`
    const file = join(directory, 'prometheus.yml')
    const configuration = {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: [join(deploy, 'prometheus/alerts.yml')],
      scrape_configs: [{ job_name: 'quorate', static_configs: [{ targets }] }],
    }
    writeFileSync(file, JSON.stringify(configuration))
    prometheus = await ChildProgram.start({
      command: 'prometheus',
      args: [
        `--config.file=${file}`,
        `--storage.tsdb.path=${join(directory, 'data')}`,
        `--web.listen-address=${address}`,
      ],
      logFile: join(directory, 'prometheus.log'),
    })
    await awaitSeries('sum(count_over_time(quorate_has_quorum[1m]) > bool 2) == 3')
  })

  after(async () => {
    await prometheus?.kill()
    await ensemble?.dispose()
  })

  it('sees one leader with two followers, and no alert', async () => {
    await awaitSeries('sum(quorate_role{role="leader"}) == 1 and sum(quorate_has_quorum) == 3')
    await awaitSeries('count(quorate_follower_lag_transactions == 0) == 2')
    await awaitSeries('quorate_autopilot_failure_tolerance == 1')
    assert.deepEqual(await query('ALERTS{alertstate="firing"}'), [])
  })

  it('finds no fault with the metrics that do not have ZooKeeper names', async () => {
    for (const target of targets) {
      const text = await (await fetch(`http://${target}/metrics`)).text()
      const own = text.split('\n').filter((line) => /^(?:# \w+ )?(?:quorate|process)_/.test(line))
      assert.ok(own.length > 100)
      const result = await promtool(['check', 'metrics'], `${own.join('\n')}\n`)
      assert.equal(result.status, 0, result.output + result.errors)
    }
  })

  it('answers every query of the dashboard', async () => {
    const text = readFileSync(join(deploy, 'grafana/quorate.json'), 'utf8')
    for (const { expr } of (JSON.parse(text) as Dashboard).panels.flatMap((one) => one.targets)) {
      const expression = expr
        .replaceAll('$job', 'quorate')
        .replaceAll('$namespace', '')
        .replaceAll('$instance', '.*')
        .replaceAll('$__rate_interval', '1m')
      // These servers have no certificates and no observers, and autopilot has nothing to change.
      if (/certificate|observer|last_decision/.test(expr))
        assert.deepEqual(await query(expression), [], expr)
      else await awaitSeries(`count(${expression})`)
    }
  })

  it('raises the no-quorum alert when two servers are killed', async () => {
    await Promise.all([ensemble!.member(2).kill(), ensemble!.member(3).kill()])
    await awaitSeries('ALERTS{alertname="QuorateNoQuorum",alertstate="firing"}')
    assert.deepEqual(await query('quorate_role{role="looking"}'), [1])
    assert.deepEqual(await query('znode_count'), [])
  })
})
