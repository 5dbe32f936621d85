/** Three servers back up to MinIO through a leader change and an outage, lose all volumes, and are restored with the manual's commands. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseEnv } from 'node:util'
import type { ZooKeeper } from '@quorate/client'
import { ignoreConnectionLoss } from '../../harness/partition-operator.ts'
import { Minio } from '../../harness/minio.ts'
import type { QuorateProgram } from '../../harness/quorate-server.ts'
import { runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import { ModeServers } from '../mode-servers.ts'
import { block, inline } from '../runbooks/pages.ts'

const units = ['/tenants/a', '/tenants/b', '/tenants/c']

export async function surviveTotalLoss(mode: string, program: QuorateProgram): Promise<void> {
  await using minio = await Minio.start()
  await using servers = new ModeServers(`${mode},joined`)
  const operator = new Operator(minio, program)
  const { lines, variables } = await operator.configure()
  const group = await servers.start(
    [...lines, 'quorate.backup.interval=20s'],
    [program, program, program],
    variables,
  )
  const untilStatus = (pattern: RegExp) =>
    operator.untilPrinted(`quorate status --server ${group.connectString} || true`, (it) =>
      pattern.test(it),
    )
  const zk = servers.connect()
  for (const path of ['/tenants', ...units]) await zk.create(path, '')
  await using writer = startWriter(zk)
  await operator.untilArchived()
  await group.killAndRestart()
  await writer.untilMore()
  await operator.untilArchived()

  // The chosen second lies in the outage, so the archive must catch up without a gap.
  await minio.stop()
  await untilStatus(/Backups are .*ECONNRE/s)
  await writer.untilMore()
  const chosenMs = Math.ceil(Date.now() / 1_000) * 1_000
  await until(() => Date.now() > chosenMs)
  await writer.untilMore()
  await minio.restart()
  await operator.untilArchived()
  await writer[Symbol.asyncDispose]()
  const written = await contentsOf(zk)
  const expected = written.filter(({ stat }) => stat.ctime <= chosenMs)
  assert.ok(expected.length >= 20 && expected.length < written.length)
  await zk.close()

  await Promise.all(group.members.map((member) => member.kill()))
  for (const { dataDirectory } of group.members) {
    rmSync(dataDirectory, { recursive: true })
    await operator.run(block('backup', 'version-2'), dataDirectory)
  }
  const { dataDirectory } = group.members[0]!
  const storage = servers.has('rocksdb') ? inline('backup', '--storage rocksdb') : ''
  const restore = block('backup', 'restore s3://').replace(
    /2026-\S+/,
    `${new Date(chosenMs).toISOString().replace('.000', '')} ${storage}`,
  )
  assert.match(
    await operator.run(restore, dataDirectory),
    /Using s3:\/\/backups\/prefix\/history-.*Restored 1/s,
  )
  assert.doesNotMatch(readdirSync(dataDirectory).join(), /scratch/)
  for (const member of group.members) await member.start()
  await servers.awaitSettled()
  for (const { address, logFile } of group.members) {
    assert.deepEqual(await contentsOf(servers.connect({}, address)), expected)
    assert.ok(!readFileSync(logFile, 'utf8').includes(minio.env['AWS_SECRET_ACCESS_KEY']!))
  }
  await operator.untilArchived()
}

/** Runs the manual's commands as this user, with the test's paths and store. */
class Operator {
  readonly #directory = scratchDirectory('operator')
  readonly #minio: Minio
  readonly #program: QuorateProgram

  constructor(minio: Minio, program: QuorateProgram) {
    this.#minio = minio
    this.#program = program
  }

  async run(script: string, dataDirectory = 'data'): Promise<string> {
    const { env, url } = this.#minio
    const text = script
      .replaceAll(/runuser -u quorate -- |-o quorate |\/etc\/(?:default|quorate)\//g, '')
      .replaceAll('/var/lib/quorate', dataDirectory)
      .replaceAll('s3://bucket', url)
      .replaceAll(
        /^(AWS_\w+)=(.*)/gm,
        (_, name: string, value: string) => `${name}=${env[name] ?? value}`,
      )
    const PATH = `${dirname(this.#program.prefix[0]!)}:${process.env['PATH']}`
    const { status, output, errors } = await runProgram({
      command: 'bash',
      args: ['--norc', '-ec', text],
      directory: this.#directory,
      // The commands must load the right secret themselves.
      environment: { ...env, AWS_SECRET_ACCESS_KEY: 'wrong', PATH },
      timeoutMs: 120_000,
    })
    assert.equal(status, 0, text + output + errors)
    return output
  }

  /** @returns what the service would read */
  async configure() {
    await this.run(block('backup', 'AWS_ACCESS_KEY_ID'))
    assert.equal(statSync(join(this.#directory, 'quorate')).mode & 0o77, 0)
    const read = (name: string) => readFileSync(join(this.#directory, name), 'utf8').trim()
    return {
      lines: read('zoo.cfg').split('\n'),
      variables: { ...this.#minio.env, ...parseEnv(read('quorate')) },
    }
  }

  async untilPrinted(script: string, isDone: (output: string) => boolean): Promise<void> {
    let output = ''
    const probe = async () => isDone((output = await delay(2_000).then(() => this.run(script))))
    await until(probe, { what: script, timeoutMs: 120_000, explain: () => output })
  }

  /** Waits until the listed backups reach the present. */
  untilArchived(): Promise<void> {
    const now = new Date().toISOString()
    const list = block('backup', 'restore s3://').replace(/\s+runuser.*/, ' || true')
    return this.untilPrinted(
      list,
      (output) => output.match(/(?<= to )\S+Z/g)?.some((it) => it > now) === true,
    )
  }
}

function startWriter(zk: ZooKeeper): AsyncDisposable & { untilMore(): Promise<void> } {
  const progress = { count: 0, isStopped: false }
  const done = (async () => {
    for (let i = 0; !progress.isStopped; i++) {
      if (
        await zk.create(`${units[i % units.length]}/${i}`, `value ${i}`).catch(ignoreConnectionLoss)
      )
        progress.count++
      await delay(50)
    }
  })()
  return {
    untilMore(goal = progress.count + 10) {
      return until(() => progress.count >= goal)
    },
    [Symbol.asyncDispose]() {
      progress.isStopped = true
      return done
    },
  }
}

async function contentsOf(zk: ZooKeeper) {
  const paths: string[] = []
  for (const unit of units) {
    await zk.sync(unit)
    paths.push(...(await zk.children(unit)).map((name) => `${unit}/${name}`))
  }
  return await Promise.all(
    paths.toSorted().map(async (path) => ({ path, ...(await zk.getWithStat(path)) })),
  )
}
