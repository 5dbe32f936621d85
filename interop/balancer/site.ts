/** A machine on which the commands of the manual's page run: its directories, HAProxy, Prometheus and a client of the balancer. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { ChildProgram } from '../../harness/child-program.ts'
import { freePorts } from '../../harness/ports.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { documented } from '../services/documented-program.ts'

const page = 'docs/guides/without-a-client.md'

/** Does what Debian's unit does for a reload. HAProxy ignores the signal during a reload, so this also waits for the new worker. */
const systemctl = `#!/bin/sh
set -e
haproxy -c -q -f haproxy.cfg -f web.cfg
master=$(cat haproxy.pid)
newest() { cat /proc/$master/task/$master/children | awk '{ print $NF }'; }
before=$(newest)
until [ "$(newest)" != "$before" ]; do
  kill -USR2 $master
  sleep 0.2
done
cat web.cfg >> reloads.log
`

export class Site implements AsyncDisposable {
  readonly directory: string = scratchDirectory('balancer')
  /** The process IDs that have answered through the balancer, in order. */
  readonly answers: string[] = []
  readonly failures: string[] = []
  readonly #servers: string
  readonly #stack = new AsyncDisposableStack()
  #prometheusPort = 0

  constructor(servers: string) {
    this.#servers = servers
    const server = join(import.meta.dirname, 'web-server.ts')
    const updateWeb = documented(page, 'sh', '#!/bin/sh', servers)
    this.write('update-web', updateWeb.replaceAll('/etc/', `${this.directory}/`))
    this.write('server', `#!/bin/sh\nexec ${process.execPath} ${server} "$@"\n`)
    this.write('bin/systemctl', systemctl)
  }

  /** The lines of the page's block that has this text. */
  linesWith(marker: string): readonly string[] {
    return documented(page, 'sh', marker, this.#servers).trim().split('\n')
  }

  async start(line: string): Promise<ChildProgram> {
    const { directory } = this
    const PATH = [
      join(directory, 'bin'),
      dirname(quorate.prefix[0]!),
      process.env['PATH'],
      '/usr/sbin',
    ].join(':')
    const environment = { PATH, QUORATE_SERVERS: this.#servers }
    const args = ['-c', `exec ${line}`]
    return this.#stack.use(
      await ChildProgram.start({ command: 'sh', args, environment, directory }),
    )
  }

  write(name: string, content: string): void {
    const file = join(this.directory, name)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, content, { mode: 0o755 })
  }

  /** The addresses in the configuration of each reload, oldest first. */
  get backends(): readonly (readonly string[])[] {
    const log = readFileSync(join(this.directory, 'haproxy/reloads.log'), 'utf8')
    const files = log.split('backend web\n').slice(1)
    return files.map((file) => file.match(/\S+(?=\n)/g) ?? [])
  }

  /** @returns the balancer's port. It retries no request, so that each one to a stopped program fails. */
  async startDaemons(): Promise<number> {
    const [port, prometheusPort] = await freePorts(2)
    this.#prometheusPort = prometheusPort!
    this.write(
      'haproxy/haproxy.cfg',
      `defaults
  mode http
  balance roundrobin
  retries 0
  timeout connect 30s
  timeout client 30s
  timeout server 30s
frontend web
  bind 127.0.0.1:${port}
  default_backend web
`,
    )
    this.write('haproxy/web.cfg', 'backend web\n')
    this.write('haproxy/reloads.log', '')
    const haproxy = await this.start(
      'haproxy -W -f haproxy/haproxy.cfg -f haproxy/web.cfg -p haproxy/haproxy.pid',
    )
    // The workers outlive a master that is killed.
    this.#stack.defer(() => haproxy.stop())
    await until(() => haproxy.errors.includes('Loading success'), {
      explain: () => haproxy.logTail(),
    })
    const job = {
      job_name: 'web',
      scrape_interval: '1s',
      file_sd_configs: [{ files: ['web.json'] }],
    }
    this.write('prometheus/prometheus.yml', JSON.stringify({ scrape_configs: [job] }))
    await this.start(
      `prometheus --config.file=prometheus/prometheus.yml --storage.tsdb.path=samples --web.listen-address=127.0.0.1:${prometheusPort}`,
    )
    return port!
  }

  /** The addresses that Prometheus scrapes. */
  async targets(): Promise<readonly string[]> {
    const response = await fetch(`http://127.0.0.1:${this.#prometheusPort}/api/v1/targets`)
    const { data } = (await response.json()) as { data: { activeTargets: { scrapeUrl: string }[] } }
    return data.activeTargets.map(({ scrapeUrl }) => new URL(scrapeUrl).host).toSorted()
  }

  /** Sends requests, each on a new connection, until the site is disposed of. */
  startLoad(port: number): void {
    const stop = new AbortController()
    const request = (): Promise<string> =>
      new Promise((resolve, reject) => {
        get({ host: '127.0.0.1', port, agent: false }, (response) => {
          if (response.statusCode === 200) resolve(text(response))
          else reject(new Error(`status ${response.resume().statusCode}`))
        }).on('error', reject)
      })
    const loop = async (): Promise<void> => {
      while (!stop.signal.aborted) {
        await request().then(
          (pid) => this.answers.push(pid),
          (error: unknown) => this.failures.push(String(error)),
        )
        await delay(5)
      }
    }
    const loops = [loop(), loop()]
    this.#stack.defer(async () => {
      stop.abort()
      await Promise.all(loops)
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync()
  }
}
