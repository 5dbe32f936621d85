/** Unmodified clients under write load: kazoo, Apache's Java and C clients, and Curator with a `LeaderLatch`. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pathWatchRequest, statResponse } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { ChildProgram, type Command } from '../../harness/child-program.ts'
import { create, openLongSession, sync } from '../../harness/node-calls.ts'
import { runChecked } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerGroup } from '../../harness/server-group.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import { clientCommand } from '../recipes/contenders.ts'
import { ClientRecord } from './client-record.ts'

const libraries = ['kazoo', 'java', 'curator', 'c']
const sources = join(import.meta.dirname, 'programs')
/** More than two batches, so that some of the writes were sent after the wait began. */
const progressWriteCount = 12

let cClient: Promise<string> | undefined

async function compileCClient(): Promise<string> {
  const path = join(scratchDirectory('c-client'), 'c_client')
  await runChecked(['gcc', '-o', path, join(sources, 'c_client.c'), '-lzookeeper_mt', '-pthread'])
  return path
}

export class StockClients implements AsyncDisposable {
  readonly #servers: ServerGroup<ServerProcess>
  /** One session of each library for each connect string. */
  readonly #recordsByHosts: ReadonlyMap<string, readonly ClientRecord[]>
  readonly #records: readonly ClientRecord[]
  readonly #programs: ChildProgram[] = []

  constructor(servers: ServerGroup<ServerProcess>, connectStrings: readonly string[]) {
    this.#servers = servers
    this.#recordsByHosts = new Map(
      connectStrings.map((hosts, i) => [
        hosts,
        libraries.map((library) => new ClientRecord(`${library}-${i}`)),
      ]),
    )
    this.#records = [...this.#recordsByHosts.values()].flat()
  }

  /** Returns when every session writes. */
  async start(sessionTimeoutMs: number): Promise<void> {
    const args = [String(sessionTimeoutMs), ...this.#recordsByHosts.keys()]
    await this.#run(clientCommand(join(sources, 'JavaClients.java'), args))
    await this.#run(clientCommand(join(sources, 'kazoo_client.py'), args))
    await this.#run({ command: await (cClient ??= compileCClient()), args })
    await this.awaitProgress('the start')
  }

  /** @throws AssertionError if a session has reported a problem */
  async awaitProgress(after: string): Promise<void> {
    const goals = this.#records.map(({ writeCount }) => writeCount + progressWriteCount)
    await this.#awaitAll(
      `to write after ${after}`,
      ({ isConnected, writeCount }, i) => isConnected && writeCount >= goals[i]!,
    )
  }

  /** Runs `action`, which must disconnect the sessions of this connect string, and no others. All must keep their sessions. */
  async expectDisconnect(hosts: string, what: string, action: () => Promise<void>): Promise<void> {
    const records = this.#recordsByHosts.get(hosts) ?? []
    const before = new Map(records.map((record) => [record, record.disconnectCount]))
    for (const record of records) record.mayDisconnect = true
    await action()
    await this.#awaitAll(
      `to notice ${what}`,
      (record) => record.disconnectCount !== before.get(record),
    )
    await this.awaitProgress(what)
    for (const record of records) record.mayDisconnect = false
  }

  /** Runs `action` while the programs are suspended. */
  async whilePaused(action: () => Promise<void>): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.suspend()))
    await action()
    for (const program of this.#programs) program.signal('SIGCONT')
  }

  /** Ends the load, and checks the events and the nodes. @returns the number of acknowledged writes */
  async finish(): Promise<number> {
    await using session = await openLongSession(await this.#servers.awaitLeader())
    await create(session, '/end')
    await this.#awaitAll('to get all watch events', (each) => each.hasEnded && each.hasAllEvents)
    await sync(session)
    for (const { name, version } of this.#records) {
      const request = { path: `/${name}`, watch: false }
      const { stat } = await session.ask(OpCode.exists, pathWatchRequest, request, statResponse)
      assert.equal(stat.version, version, `the version of /${name}`)
    }
    return this.#records.reduce((sum, { writeCount }) => sum + writeCount, 0)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.kill()))
  }

  async #run(command: Command): Promise<void> {
    const program = await ChildProgram.start(command)
    this.#programs.push(program)
    createInterface({ input: program.child.stdout! }).on('line', (line) => {
      const [name, kind = '', value = ''] = line.split(' ')
      this.#records.find((record) => record.name === name)?.read(kind, value)
    })
  }

  #awaitAll(what: string, isDone: (record: ClientRecord, i: number) => boolean): Promise<void> {
    const explain = (): string =>
      [
        ...this.#programs.map(({ errors }) => errors.slice(-1_000)),
        this.#servers.logTails(),
        ...this.#records,
      ].join('\n')
    const check = (): boolean => {
      const problems = this.#records.flatMap((record) => record.problems.slice(0, 2))
      if (!this.#programs.every(({ isRunning }) => isRunning)) problems.push('a program has exited')
      if (problems.length > 0)
        assert.fail(`${explain()}\nwhile waiting for the clients ${what}:\n${problems.join('\n')}`)
      return this.#records.every(isDone)
    }
    return until(check, { what: `the clients ${what}`, explain })
  }
}
