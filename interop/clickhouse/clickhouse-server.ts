/** One replica of Debian's `clickhouse-server`, on loopback. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { type Settings, xml } from './settings.ts'

const host = '127.0.0.1'

export interface ReplicaOptions {
  readonly name: string
  readonly httpPort: number
  readonly tcpPort: number
  readonly interserverPort: number
  /** The TCP ports of all replicas. They form the cluster `both`. */
  readonly tcpPorts: readonly number[]
  readonly zooKeeperPorts: readonly number[]
}

export class ClickHouseServer implements AsyncDisposable {
  readonly #program: ChildProgram
  readonly #httpPort: number

  private constructor(program: ChildProgram, httpPort: number) {
    this.#program = program
    this.#httpPort = httpPort
  }

  static async start(options: ReplicaOptions): Promise<ClickHouseServer> {
    const directory = scratchDirectory('clickhouse-server')
    const file = join(directory, 'config.xml')
    writeFileSync(file, xml({ yandex: settingsOf(options, directory) }))
    const args = [`--config-file=${file}`]
    const program = await ChildProgram.start({ command: 'clickhouse-server', args, directory })
    const server = new ClickHouseServer(program, options.httpPort)
    const wait = { what: 'ClickHouse to start', explain: () => program.logTail() }
    await until(() => server.query('SELECT 1').then(Boolean, () => false), wait)
    return server
  }

  /** @returns the rows as tab-separated text. @throws Error with ClickHouse's message */
  async query(sql: string): Promise<string> {
    const signal = AbortSignal.timeout(60_000)
    const reply = await fetch(`http://${host}:${this.#httpPort}`, {
      method: 'POST',
      body: sql,
      signal,
    })
    const text = await reply.text()
    if (!reply.ok) throw new Error(`${sql}\n${text}`)
    return text.trimEnd()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#program.kill()
  }
}

/** A repeated element needs a list, which {@link Settings} lacks, so those are given as text. */
function settingsOf(options: ReplicaOptions, directory: string): Settings {
  const elements = (name: string, ports: readonly number[]): string =>
    ports.map((port) => xml({ [name]: { host, port } })).join('')
  return {
    logger: { level: 'information', console: 1 },
    path: `${directory}/`,
    listen_host: host,
    http_port: options.httpPort,
    tcp_port: options.tcpPort,
    interserver_http_host: host,
    interserver_http_port: options.interserverPort,
    mark_cache_size: 5_368_709_120,
    timezone: 'UTC',
    zookeeper: elements('node', options.zooKeeperPorts),
    macros: { replica: options.name },
    distributed_ddl: { path: '/clickhouse/ddl' },
    remote_servers: {
      both: { shard: xml({ internal_replication: 1 }) + elements('replica', options.tcpPorts) },
    },
    profiles: { default: {} },
    quotas: { default: {} },
    users: {
      default: { password: '', networks: { ip: host }, profile: 'default', quota: 'default' },
    },
  }
}
