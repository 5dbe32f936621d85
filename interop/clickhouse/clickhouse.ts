/** ClickHouse as the npm package `chdb` embeds it. Each engine needs a process of its own. */
import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { impatient, installOnce } from '../../harness/cached-install.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { type Settings, xml } from './settings.ts'

const version = '3.4.0'

export class ClickHouse implements AsyncDisposable {
  readonly #program: ChildProgram
  readonly #lines: AsyncIterator<string, undefined>

  private constructor(program: ChildProgram) {
    this.#program = program
    this.#lines = createInterface({ input: program.child.stdout! })[Symbol.asyncIterator]()
  }

  /**
   * @param port the client port of the only server that the engine connects to
   * @param zookeeper further settings of the `<zookeeper>` section
   */
  static async start(
    port: number,
    zookeeper: Settings = {},
    others: Settings = {},
  ): Promise<ClickHouse> {
    const modules = installOnce({
      name: `interop-chdb-${version}`,
      packages: [`chdb@${version}`],
      args: ['--ignore-scripts', ...impatient],
      wants: "npm's registry and 600 MB of disk space",
    })
    const directory = scratchDirectory('clickhouse')
    const file = join(directory, 'config.xml')
    const clickhouse = {
      zookeeper: {
        node: { host: '127.0.0.1', port },
        // All chdb engines have the same server UUID, so under one path each would end the others' sessions.
        sessions_path: `/clickhouse/sessions/${basename(directory)}`,
        ...zookeeper,
      },
      keeper_map_path_prefix: '/clickhouse/maps',
      user_defined_zookeeper_path: '/clickhouse/functions',
      workload_zookeeper_path: '/clickhouse/workloads',
      named_collections_storage: { type: 'zookeeper', path: '/clickhouse/collections' },
      allow_experimental_transactions: 1,
      macros: { shard: 's1', replica: 'r1' },
      send_crash_reports: { enabled: 0 },
      ...others,
    }
    writeFileSync(file, xml({ clickhouse }))
    const args = [join(modules, 'chdb'), join(directory, 'data'), `--config-file=${file}`]
    return new ClickHouse(
      await ChildProgram.start({
        command: process.execPath,
        args: [join(import.meta.dirname, 'engine.ts'), ...args],
        directory,
        // Otherwise the S3 client asks the cloud's metadata service for a region and credentials.
        environment: { AWS_EC2_METADATA_DISABLED: 'true' },
      }),
    )
  }

  /** @returns the rows as tab-separated text. @throws Error with ClickHouse's message */
  async query(sql: string): Promise<string> {
    this.#program.write(`${JSON.stringify(sql)}\n`)
    const { value } = await this.#lines.next()
    if (value === undefined) throw new Error(`ClickHouse exited:\n${this.#program.logTail()}`)
    const { rows, error } = JSON.parse(value) as { rows?: string; error?: string }
    if (error !== undefined) throw new Error(`${sql}\n${error}`)
    return rows!.trimEnd()
  }

  async run(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.query(sql)
  }

  /** Waits for the result of background work, or of a write through another server. */
  async awaitRows(sql: string, expected: string): Promise<void> {
    let rows = ''
    const wait = { what: `${sql} to return ${expected}`, explain: () => rows }
    await until(async () => (rows = await this.query(sql)) === expected, wait)
  }

  /** ClickHouse opens a new session after every disconnect. */
  async sessionCount(): Promise<number> {
    return Number(await this.query(`SELECT value FROM system.events WHERE event = 'ZooKeeperInit'`))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#program.kill()
  }
}
