/** What an operator is told when the transaction log is intact, but `dataLogDir` no longer leads to it. */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { run as acceptLossCommand } from '../../src/accept-loss/accept-loss-command.ts'
import { checkReport } from '../../src/server/check-report.ts'
import { participants, useEnsembles } from '../disk-ensemble.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const limits = { timeout: 60_000 }
const createEnsemble = useEnsembles(scratch)

function resolved(path: string) {
  return resolveConfig({ file: { path, text: readFileSync(path, 'utf8') } })
}

/** A standalone server with the directories `data` and, if it is named, another for the log. */
class Site {
  readonly file: string
  readonly #root: string

  constructor(name: string) {
    this.#root = join(scratch, name)
    this.file = this.path('zoo.cfg')
    mkdirSync(this.#root)
  }

  path(name: string): string {
    return join(this.#root, name)
  }

  configure(log: string | undefined, lines = '', data = 'data'): void {
    const logLine = log === undefined ? '' : `dataLogDir=${this.path(log)}`
    const address = 'clientPort=0\nclientPortAddress=127.0.0.1'
    writeFileSync(this.file, `${address}\ndataDir=${this.path(data)}\n${logLine}\n${lines}\n`)
  }

  async serve<T>(work: (zk: ZooKeeper) => Promise<T>): Promise<T> {
    const server = await startServer({ config: resolved(this.file).config, log: { write() {} } })
    try {
      await using zk = new ZooKeeper(`127.0.0.1:${server.port}`)
      return await work(zk)
    } finally {
      await server.stop()
    }
  }

  /** What a start, `server --check` and `accept-loss` say. */
  async messages(): Promise<string[]> {
    const refusal = await this.serve(async () => 'started').catch((error: Error) => error.message)
    const { text } = await checkReport(resolved(this.file))
    const { output, notices } = await runTool(acceptLossCommand, [this.file, '--dry-run'])
    return [refusal, text, output + notices.join('\n')]
  }
}

async function written(name: string, log: string | undefined, lines = ''): Promise<Site> {
  const site = new Site(name)
  site.configure(log, lines)
  await site.serve((zk) => zk.create('/kept', 'value'))
  return site
}

/** Nothing before the cause may suggest a loss. */
function assertNamesFirst(message: string, cause: string, searched: string): void {
  const [beforeLoss] = message.split(/"quorate accept-loss"|Lost:/)
  assert.ok(beforeLoss.includes(cause) && beforeLoss.includes(searched), message)
}

for (const storage of ['memory', 'rocksdb'])
  for (const [change, log] of [
    ['removed from', undefined],
    ['changed in', 'other'],
  ] as const)
    test(`dataLogDir is ${change} the configuration (${storage})`, limits, async () => {
      const lines = `quorate.storage=${storage}`
      const site = await written(`${storage}-${log}`, 'log', lines)
      site.configure(log, lines)
      for (const message of await site.messages()) {
        const searched = `${site.path(log ?? 'data')}/version-2 has no transaction log`
        assertNamesFirst(message, `dataLogDir was probably ${change}`, searched)
        assert.ok(message.includes(`last wrote it in ${site.path('log')}/version-2`), message)
      }
      const { code, notices } = await runTool(acceptLossCommand, [site.file])
      assert.equal(code, 1)
      assert.match(notices.join(), /nothing was changed.*ACCEPT_LOSS_SERVER_UNUSABLE/)
      site.configure('log', lines)
      assert.equal(await site.serve((zk) => zk.get('/kept')), 'value')
    })

test('dataLogDir is added to the configuration', limits, async () => {
  const site = await written('added', undefined)
  site.configure('log')
  for (const message of await site.messages())
    assertNamesFirst(message, 'remove dataLogDir', `${site.path('log')}/version-2`)
})

test(
  'a log volume that is not mounted is named, and its loss can be accepted',
  limits,
  async () => {
    const site = await written('unmounted', 'log')
    renameSync(site.path('log'), site.path('volume'))
    for (const message of await site.messages())
      assertNamesFirst(message, 'its volume is not mounted', `${site.path('log')}/version-2`)
    assert.equal((await runTool(acceptLossCommand, [site.file])).code, 0)
    assert.deepEqual(await site.serve((zk) => zk.children('/')), ['zookeeper'])
  },
)

test('a log in the earlier directory can be given up on purpose', limits, async () => {
  const site = await written('given-up', 'log')
  site.configure(undefined)
  const { notices } = await runTool(acceptLossCommand, [site.file])
  rmSync(/remove (\S+) and run this command again/.exec(notices.join())![1])
  assert.equal((await runTool(acceptLossCommand, [site.file])).code, 0)
})

test(
  'a log that was deleted from the only directory is not blamed on dataLogDir',
  limits,
  async () => {
    const site = await written('deleted', undefined)
    rmSync(site.path('data/version-2/log.1'))
    for (const message of await site.messages())
      assert.doesNotMatch(message, /dataLogDir (was|is probably|may)/)
  },
)

test('a copy of a data directory is not sent to the log of the original', limits, async () => {
  const site = await written('copied', 'log')
  cpSync(site.path('data'), site.path('copy'), { recursive: true })
  site.configure(undefined, '', 'copy')
  for (const message of await site.messages()) {
    assertNamesFirst(message, 'dataLogDir may be missing', `${site.path('copy')}/version-2`)
    assert.doesNotMatch(message, /Restore the setting/)
  }
})

for (const engine of ['zab', 'raft'])
  test(`a ${engine} member names a removed dataLogDir first`, limits, async () => {
    const ensemble = await createEnsemble(engine, participants(3), `quorate.consensus=${engine}`)
    const file = ensemble.configuration(1)
    const text = readFileSync(file, 'utf8')
    writeFileSync(file, `${text}dataLogDir=${ensemble.root}/log\n`)
    await ensemble.start(1, 2, 3)
    await ensemble.through(1, (zk) => zk.create('/kept', 'value'))
    await ensemble.stopAll()
    writeFileSync(file, text)
    const logged = ensemble.nextMessage('DATA_DAMAGED')
    await ensemble.start(1)
    const searched = `${ensemble.dataDirectory(1)}/version-2`
    assertNamesFirst(await logged, 'dataLogDir was probably removed', searched)
  })
