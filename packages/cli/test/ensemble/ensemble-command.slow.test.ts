/** `quorate ensemble` as its own process, with a real server. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { promisify } from 'node:util'
import { ZooKeeper } from '@quorate/client'
import type { ChildProgram } from '../../../../harness/child-program.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { memberMode } from '../../src/ensemble/member-mode.ts'
import { exitOf, runCommand } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'

const scratch = scratchFolder()

function words(folder: string, args: readonly string[] = []): string[] {
  return ['ensemble', '--data-dir', join(scratch, folder), ...args]
}

function launch(folder: string, args: readonly string[] = []) {
  return quorateFromSource.start(words(folder, args))
}

/** Waits until the ensemble serves, and returns what it has printed about itself. */
async function serving(ensemble: ChildProgram) {
  const [, servers] = await ensemble.awaitOutput(/^connection string: (.*)\n/m)
  const pids = Array.from(ensemble.output.matchAll(/^server \d .* process (\d+)$/gm), ([, pid]) =>
    Number(pid),
  )
  const url = /^console: (\S+)/m.exec(ensemble.output)?.[1]
  return { servers, pids, pid: pids[0], url, port: Number(servers.split(':')[1]) }
}

async function talk<R>(servers: string, work: (zk: ZooKeeper) => Promise<R>): Promise<R> {
  await using zk = new ZooKeeper(servers)
  return await work(zk)
}

/** Retries after a connection loss, which leaves the outcome of the write unknown. */
async function createWithRetries(zk: ZooKeeper, path: string, data: string): Promise<void> {
  for (;;) {
    try {
      await zk.create(path, data)
      return
    } catch (error) {
      const { code } = error as { readonly code?: string }
      if (code === 'NodeExists') return
      if (code !== 'ConnectionLoss') throw error
    }
  }
}

const single = ['--size', '1', '--client-port', '0']

describe('quorate ensemble', () => {
  it('forgets the options of a start that fails', async () => {
    const failing = () =>
      runCommand(words('failed', [...single, '--storage', 'rocksdb']), {
        JVMFLAGS: '-Dquorate.logLevel=x',
      })
    assert.match((await failing()).stderr, /ENSEMBLE_MEMBER_REFUSED/)
    await using plain = await launch('failed', single)
    await serving(plain)
    await plain.stop()
    const names = ['ensemble.json', 'server1/zoo.cfg']
    const saved = () => names.map((name) => readFileSync(join(scratch, 'failed', name), 'utf8'))
    const before = saved()
    assert.doesNotMatch(before.join(), /rocksdb/)
    assert.equal((await failing()).code, 1)
    assert.deepEqual(saved(), before)
  })

  it('serves, stops for SIGTERM with 0, and comes back with the same port and data', async () => {
    await using first = await launch('again', single)
    const { servers, port } = await serving(first)
    await talk(servers, (zk) => zk.create('/kept', 'kept'))
    first.signal('SIGTERM')
    assert.deepEqual(await exitOf(first), { code: 0, errors: '' })
    assert.equal(await memberMode(port), undefined)
    await using second = await launch('again')
    assert.equal((await serving(second)).servers, servers)
    assert.equal(await talk(servers, (zk) => zk.get('/kept')), 'kept')
  })

  it('prints the address of the console, and has an administrator', async () => {
    await using ensemble = await launch('console', single)
    const { url, servers } = await serving(ensemble)
    assert.equal((await fetch(`${url}/readyz`)).status, 200)
    const file = join(scratch, 'console/admin-password')
    assert.equal(statSync(file).mode & 0o077, 0)
    await talk(servers, async (zk) => {
      const acl = [{ perms: 1, id: { scheme: 'ip', id: '192.0.2.1' } }]
      await zk.create('/private', 'secret', { acl })
      await assert.rejects(zk.get('/private'), { code: 'NoAuth' })
      await zk.addAuth('digest', `admin:${readFileSync(file, 'utf8').trim()}`)
      assert.equal(await zk.get('/private'), 'secret')
    })
    const headers = { authorization: `digest admin:${readFileSync(file, 'utf8').trim()}` }
    writeFileSync(file, 'another long password\n')
    assert.equal((await fetch(`${url}/v1/reload`, { method: 'POST', headers })).status, 200)
    assert.equal((await fetch(`${url}/v1/access`, { headers })).status, 403)
  })

  it('answers the read-only four-letter words, also after SIGUSR1', async () => {
    await using ensemble = await launch('words', single)
    const { pid, port } = await serving(ensemble)
    ensemble.signal('SIGUSR1')
    process.kill(pid, 'SIGUSR1')
    assert.equal(await fourLetterWord(port, 'ruok'), 'imok')
    assert.match(await fourLetterWord(port, 'mntr'), /^zk_server_state\tstandalone$/m)
    assert.match(await fourLetterWord(port, 'conf'), /^tickTime=2000$/m)
    assert.match(await fourLetterWord(port, 'srst'), /not in the whitelist/)
    ensemble.signal('SIGTERM')
    assert.deepEqual(await exitOf(ensemble), { code: 0, errors: '' })
    assert.doesNotMatch(readFileSync(join(scratch, 'words/server1/server.log'), 'utf8'), /Debugger/)
  })

  it('continues when nobody reads what it says', async () => {
    await using first = await launch('unread', single)
    const { servers } = await serving(first)
    first.signal('SIGTERM')
    await exitOf(first)
    await using ensemble = await launch('unread')
    ensemble.child.stdout!.destroy()
    await talk(servers, (zk) => zk.create('/unread', ''))
    ensemble.signal('SIGTERM')
    assert.deepEqual(await exitOf(ensemble), { code: 0, errors: '' })
  })

  it('continues when the disk that its output goes to is full', async (t) => {
    await using first = await launch('full', single)
    const { servers } = await serving(first)
    first.signal('SIGTERM')
    await exitOf(first)
    const { command, args } = quorateFromSource.commandLine(words('full'))
    const output = openSync('/dev/full', 'w')
    const child = spawn(command, args, {
      stdio: ['ignore', output, 'ignore'],
    })
    t.after(() => child.kill())
    closeSync(output)
    await talk(servers, (zk) => zk.create('/unwritten', ''))
    child.kill('SIGTERM')
    assert.deepEqual(await once(child, 'exit'), [0, null])
  })

  it('is refused in a folder where another one runs', async () => {
    await using first = await launch('held', single)
    await serving(first)
    const { code, errors } = await exitOf(await launch('held'))
    assert.equal(code, 1)
    assert.match(errors, /An ensemble is already running in .*held\. .*ENSEMBLE_FOLDER_IN_USE/)
  })

  it('leaves no server behind when it is killed', async () => {
    await using ensemble = await launch('killed', single)
    const { pid, port } = await serving(ensemble)
    ensemble.signal('SIGKILL')
    while ((await memberMode(port)) !== undefined);
    await using second = await launch('killed')
    const { pid: next, port: same } = await serving(second)
    assert.notEqual(next, pid)
    assert.equal(same, port)
  })

  it('loses nothing when the leader of three is killed, and starts it again', async () => {
    await using ensemble = await launch('three', ['--size', '3', '--client-port', '0'])
    const { servers, pids } = await serving(ensemble)
    const [, leader] = await ensemble.awaitOutput(/^server (\d) +leader /m)
    await talk(servers, async (zk) => {
      await zk.create('/before', 'kept')
      process.kill(pids[Number(leader) - 1], 'SIGKILL')
      assert.equal(await zk.get('/before'), 'kept')
      await createWithRetries(zk, '/after', 'taken')
    })
    await ensemble.awaitOutput(new RegExp(`server ${leader} is serving again as follower`))
    const port = servers.split(',')[Number(leader) - 1]
    await talk(port, async (zk) => {
      await zk.sync('/')
      assert.equal(await zk.get('/after'), 'taken')
    })
    ensemble.signal('SIGTERM')
    assert.deepEqual(await exitOf(ensemble), { code: 0, errors: '' })
  })

  it('loses nothing when each of three is killed in turn, and a session continues', async () => {
    await using ensemble = await launch('turns', ['--size', '3', '--client-port', '0'])
    const { servers, pids } = await serving(ensemble)
    await talk(servers, async (zk) => {
      await zk.create('/alive', '/alive', { ephemeral: true })
      const paths = ['/alive']
      const write = async (path: string): Promise<void> => {
        await createWithRetries(zk, path, path)
        paths.push(path)
      }
      assert.equal(pids.length, 3)
      const { sessionId } = zk
      for (const [index, pid] of pids.entries()) {
        await write(`/before-${index}`)
        process.kill(pid, 'SIGKILL')
        await write(`/after-${index}`)
        await ensemble.awaitOutput(new RegExp(`server ${index + 1} is serving again as (\\w+)`))
      }
      assert.equal(zk.sessionId, sessionId)
      for (const server of servers.split(',')) {
        await talk(server, async (reader) => {
          await reader.sync('/')
          assert.deepEqual(await Promise.all(paths.map((path) => reader.get(path))), paths)
        })
      }
    })
    ensemble.signal('SIGTERM')
    assert.deepEqual(await exitOf(ensemble), { code: 0, errors: '' })
  })

  it('exits with 2 for arguments that are invalid', async () => {
    const { code, errors } = await exitOf(await launch('none', ['--size', '12']))
    assert.equal(code, 2)
    assert.match(errors, /Invalid --size "12": expected a whole number from 1 to 9/)
  })
})

/** Starts the ensemble, runs the command that it prints, and stops it. */
async function paste(args: readonly string[], command: string): Promise<string> {
  await using ensemble = await launch("it's secure", args)
  const [, printed] = await ensemble.awaitOutput(/^connect with: .*?quorate (shell .*)\n/m)
  const script = `"$@" ${printed} ${command}`
  const { stdout } = await promisify(execFile)('sh', [
    '-c',
    script,
    'sh',
    ...quorateFromSource.prefix,
  ])
  ensemble.signal('SIGTERM')
  assert.equal((await exitOf(ensemble)).code, 0)
  return stdout
}

it('with --tls, prints a command that connects, and remembers the setting', async () => {
  assert.match(
    await paste(['--tls', '--size', '2', '--client-port', '0'], 'whoami'),
    /x509: CN=admin/,
  )
  assert.match(await paste([], 'ls /'), /zookeeper/)
  const config = readFileSync(join(scratch, "it's secure/server1/zoo.cfg"), 'utf8')
  assert.match(config, /^sslQuorum=true$/m)
  assert.doesNotMatch(config, /^clientPort/m)
})
