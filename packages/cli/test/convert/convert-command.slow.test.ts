/** `quorate convert` on the files of real servers. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { run } from '../../src/convert/convert-command.ts'
import { EnsembleFolder } from '../../src/ensemble/ensemble-folder.ts'
import { ensembleSyntax } from '../../src/ensemble/ensemble-options.ts'
import { isUnchangedZooCfg } from '../../src/ensemble/ensemble-plan.ts'
import { choosePlan } from '../../src/ensemble/plan-choice.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { type DiskEnsemble, useEnsembles } from '../disk-ensemble.ts'
import { parse, runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const createEnsemble = useEnsembles(scratch)

const convert = (...args: readonly string[]) => runTool(run, args)
const roles = ['participant', 'participant', 'participant', 'observer']
const limits = { timeout: 120_000 }

async function ensembleOf(name: string, settings = '') {
  const ensemble = await createEnsemble(name, roles, `preAllocSize=0\n${settings}`)
  return { ensemble, files: ensemble.ids.map((id) => ensemble.configuration(id)) }
}

/** Runs the ensemble and checks the earlier writes. Then it writes `path` while server 3 is stopped, and stops. */
async function runOnce(ensemble: DiskEnsemble, written: string[], path: string): Promise<void> {
  await ensemble.start(...ensemble.ids)
  for (const id of ensemble.ids) {
    await ensemble.through(id, async (zk) => {
      for (const each of written) assert.equal(await zk.get(each), each)
    })
  }
  await ensemble.stop(3)
  await ensemble.through(1, async (zk) => {
    await zk.create(path, path)
    const before = written.length === 0 ? 0 : (await zk.exists(written.at(-1)!))!.czxid
    assert.ok((await zk.exists(path))!.czxid > before)
  })
  written.push(path)
  await ensemble.stopAll()
}

describe('quorate convert', () => {
  it('keeps every write through all six conversions', limits, async () => {
    const { ensemble, files } = await ensembleOf('six', 'reconfigEnabled=true')
    const written: string[] = []
    await runOnce(ensemble, written, '/first')
    for (const [at, to] of ['raft', 'paxos', 'zab', 'paxos', 'raft', 'zab'].entries()) {
      const { code, output, notices } = await convert('--to', to, '--yes', ...files)
      assert.deepEqual([code, notices], [0, []])
      assert.match(output, /server 3 \(.+\): .* gets the chosen history/)
      assert.match(output, new RegExp(`Done: servers 1, 2, 3, 4 can now start with ${to}`))
      await runOnce(ensemble, written, `/${to}-${at}`)
    }
    assert.doesNotMatch(readFileSync(files[0], 'utf8'), /quorate\./)
  })

  it(
    'converts members on different machines, which refuse to start in between',
    limits,
    async () => {
      const { ensemble, files } = await ensembleOf('machines')
      const written: string[] = []
      await runOnce(ensemble, written, '/before')
      const codes: number[] = []
      for (const [at, file] of [...files.toReversed(), ...files].entries()) {
        const exchange = join(scratch, `exchange-${at}`)
        if (at > 0) cpSync(join(scratch, `exchange-${at - 1}`), exchange, { recursive: true })
        codes.push((await convert('--to', 'raft', '--yes', '--exchange', exchange, file)).code)
        if (at > 0) continue
        await assert.rejects(ensemble.start(4), {
          code: 'CONVERSION_UNFINISHED',
          message: new RegExp(
            `run: quorate convert --to raft --yes --exchange ${exchange} ${file}$`,
          ),
        })
      }
      assert.deepEqual(codes, [4, 4, 4, 0, 0, 0, 0, 0])
      await runOnce(ensemble, written, '/after')
    },
  )

  it('finishes although each attempt is killed with SIGKILL', limits, async () => {
    const { ensemble, files } = await ensembleOf('killed')
    const written: string[] = []
    await runOnce(ensemble, written, '/before')
    const killer = new URL('kill-at-rename.ts', import.meta.url).href
    const main = new URL('../../src/main.ts', import.meta.url).pathname
    const words = ['--conditions=source', '--import', killer, main, 'convert', '--to', 'raft']
    let kills = 0
    for (; kills < 20; kills++) {
      const child = spawn(process.execPath, [...words, '--yes', ...files], { stdio: 'ignore' })
      const [code, signal] = await once(child, 'exit')
      if (code === 0) break
      assert.equal(signal, 'SIGKILL')
    }
    assert.ok(kills >= 3 && kills < 20, `${kills} kills`)
    await runOnce(ensemble, written, '/after')
  })

  it(
    'refuses a running server, changes nothing in a dry run, and can be aborted',
    limits,
    async () => {
      const { ensemble, files } = await ensembleOf('careful')
      const written: string[] = []
      await runOnce(ensemble, written, '/before')
      await ensemble.start(2)
      const refused = await convert('--to', 'raft', '--yes', ...files)
      assert.equal(refused.code, 3)
      assert.match(refused.notices[0], /Server 2 is running.*\(CONVERT_SERVER_RUNS\)$/)
      await ensemble.stop(2)
      const exchange = ['--exchange', join(scratch, 'careful-exchange')]
      const dry = await convert('--to', 'raft', '--dry-run', ...exchange, ...files)
      assert.match(dry.output, /The chosen history is that of server [124].*\nNothing was changed/)
      assert.equal(existsSync(exchange[1]), false)
      assert.equal((await convert('--to', 'raft', '--yes', ...exchange, files[0])).code, 4)
      assert.match((await convert('--abort', ...files)).output, /^Aborted: server 1 /)
      await runOnce(ensemble, written, '/still-zab')
    },
  )

  it('recognises a server that takes no lock by its election port', async () => {
    const { ensemble, files } = await ensembleOf('unlocked')
    const port = Number(ensemble.serverLine(2).split(':')[2])
    await using listener = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
    await once(listener, 'listening')
    const { code, notices } = await convert('--to', 'raft', '--yes', ...files)
    assert.equal(code, 3)
    assert.match(notices[0], /Server 2 seems to be running/)
  })

  it('refuses what the new engine does not support, and a standalone server', async () => {
    const { files } = await ensembleOf('unsupported')
    appendFileSync(files[1], 'observerMasterPort=2191\n')
    const alone = join(scratch, 'alone.cfg')
    writeFileSync(alone, `dataDir=${scratch}/alone\nclientPort=0\n`)
    for (const [paths, message] of [
      [files, /the raft engine does not support observer masters/],
      [[alone], /describes a standalone server/],
      [[files[0], files[0]], /are both server 1/],
      [[scratch], /is a directory/],
    ] as const) {
      const { code, notices } = await convert('--to', 'raft', '--yes', ...paths)
      assert.equal(code, 2)
      assert.match(notices[0], message)
    }
  })

  it('explains invalid arguments', async () => {
    for (const [args, message] of [
      [['--to', 'rafd', '--yes', 'zoo.cfg'], /Did you mean raft\? Run/],
      [['--to', 'raft', 'zoo.cfg'], /requires --yes/],
      [['--yes', 'zoo.cfg'], /with --to/],
      [['--to', 'raft', '--yes'], /No server was given/],
      [['--to', 'raft', '--yes', '--without', '1,x', 'zoo.cfg'], /Invalid --without "x"/],
    ] as const) {
      const { code, notices } = await convert(...args)
      assert.equal(code, 2)
      assert.match(notices[0], message)
    }
  })

  it('converts the directory of "quorate ensemble", which remembers its engine', async () => {
    const path = join(scratch, 'folder')
    const planFor = async (...args: readonly string[]) => {
      const options = parse(ensembleSyntax, ['--data-dir', path, '--client-port', '0', ...args])
      const folder = EnsembleFolder.open(path)
      try {
        const plan = await choosePlan(options, folder.readPlan())
        folder.keep(plan)
        assert.equal((await convert('--to', 'zab', '--yes', path)).code, 3)
        return plan
      } finally {
        folder.close()
      }
    }
    await planFor('--consensus', 'raft')
    assert.equal((await planFor()).consensus, 'raft')
    await assert.rejects(planFor('--consensus', 'paxos'), /quorate convert --to paxos --yes /)
    assert.equal((await convert('--to', 'paxos', '--yes', path)).code, 0)
    const text = readFileSync(join(path, 'server2', 'zoo.cfg'), 'utf8')
    assert.match(text, /\nquorate\.consensus=paxos\n$/)
    assert.ok(isUnchangedZooCfg(text))
    assert.equal((await planFor('--consensus', 'paxos')).consensus, 'paxos')
  })
})
