/** `quorate ensemble` as its own process, with a real server. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { afterEach, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { ZooKeeper } from '@quorate/client'
import { memberMode } from '../../src/ensemble/member-mode.ts'
import { launchCommand, quorate, stopCommands } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'

const scratch = scratchFolder()
afterEach(stopCommands)

function words(folder: string, args: readonly string[] = []): string[] {
  return ['ensemble', '--data-dir', join(scratch, folder), ...args]
}

function launch(folder: string, args: readonly string[] = []) {
  return launchCommand(words(folder, args))
}

/** What the ensemble says until it serves. */
async function serving(lines: AsyncIterable<string>) {
  let pid = 0
  let url = ''
  for await (const line of lines) {
    url = /^console: (\S+)/.exec(line)?.[1] ?? url
    pid = Number(/^server 1 .* process (\d+)$/.exec(line)?.[1] ?? pid)
    const servers = /^connection string: (.*)$/.exec(line)?.[1]
    if (servers !== undefined) return { servers, pid, url, port: Number(servers.split(':')[1]) }
  }
  throw new Error('the process ended without a connection string')
}

/** @returns the first group in the next line that matches */
async function awaitLine(lines: AsyncIterator<string>, pattern: RegExp): Promise<string> {
  for (;;) {
    const line = await lines.next()
    if (line.done === true) throw new Error(`the process ended without a line like ${pattern}`)
    const found = pattern.exec(line.value)?.[1]
    if (found !== undefined) return found
  }
}

async function talk<R>(servers: string, work: (zk: ZooKeeper) => Promise<R>): Promise<R> {
  await using zk = new ZooKeeper(servers)
  return await work(zk)
}

/** Through losses of the connection, which leave open whether a write has happened. */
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
  it('serves, stops for SIGTERM with 0, and comes back with the same port and data', async () => {
    const first = launch('again', single)
    const { servers, port } = await serving(first.lines)
    await talk(servers, (zk) => zk.create('/kept', 'kept'))
    first.child.kill('SIGTERM')
    assert.deepEqual(await first.exited, { code: 0, errors: '' })
    assert.equal(await memberMode(port), undefined)
    const second = launch('again')
    assert.equal((await serving(second.lines)).servers, servers)
    assert.equal(await talk(servers, (zk) => zk.get('/kept')), 'kept')
  })

  it('prints the address of the console, and has an administrator', async () => {
    const { url, servers } = await serving(launch('console', single).lines)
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
  })

  it('answers the read-only four-letter words, also after SIGUSR1', async () => {
    const { child, exited, lines } = launch('words', single)
    const { pid, port } = await serving(lines)
    const answer = async (word: string): Promise<string> => {
      const socket = connect(port, '127.0.0.1').setEncoding('latin1')
      socket.write(word)
      return (await socket.toArray()).join('')
    }
    child.kill('SIGUSR1')
    process.kill(pid, 'SIGUSR1')
    assert.equal(await answer('ruok'), 'imok')
    assert.match(await answer('mntr'), /^zk_server_state\tstandalone$/m)
    assert.match(await answer('conf'), /^tickTime=2000$/m)
    assert.match(await answer('srst'), /not in the whitelist/)
    child.kill('SIGTERM')
    assert.deepEqual(await exited, { code: 0, errors: '' })
    assert.doesNotMatch(readFileSync(join(scratch, 'words/server1/server.log'), 'utf8'), /Debugger/)
  })

  it('goes on when nobody reads what it says', async () => {
    const first = launch('unread', single)
    const { servers } = await serving(first.lines)
    first.child.kill('SIGTERM')
    await first.exited
    const { child, exited } = launch('unread')
    child.stdout.destroy()
    await talk(servers, (zk) => zk.create('/unread', ''))
    child.kill('SIGTERM')
    assert.deepEqual(await exited, { code: 0, errors: '' })
  })

  it('goes on when the disk that its output goes to is full', async (t) => {
    const first = launch('full', single)
    const { servers } = await serving(first.lines)
    first.child.kill('SIGTERM')
    await first.exited
    const output = openSync('/dev/full', 'w')
    const child = spawn(process.execPath, [...quorate, ...words('full')], {
      stdio: ['ignore', output, 'ignore'],
    })
    t.after(() => child.kill())
    closeSync(output)
    await talk(servers, (zk) => zk.create('/unwritten', ''))
    child.kill('SIGTERM')
    assert.deepEqual(await once(child, 'exit'), [0, null])
  })

  it('is refused in a folder where another one runs', async () => {
    const first = launch('held', single)
    await serving(first.lines)
    const { code, errors } = await launch('held').exited
    assert.equal(code, 1)
    assert.match(errors, /An ensemble is already running in .*held\. .*ENSEMBLE_FOLDER_IN_USE/)
  })

  it('leaves no server behind when it is killed', async () => {
    const { child, lines } = launch('killed', single)
    const { pid, port } = await serving(lines)
    child.kill('SIGKILL')
    while ((await memberMode(port)) !== undefined);
    const second = launch('killed')
    const { pid: next, port: same } = await serving(second.lines)
    assert.notEqual(next, pid)
    assert.equal(same, port)
  })

  it('loses nothing when the leader of three is killed, and starts it again', async () => {
    const { child, exited, lines } = launch('three', ['--size', '3', '--client-port', '0'])
    const told = lines[Symbol.asyncIterator]()
    const next = async (): Promise<string> => String((await told.next()).value)
    let leader = { id: '', pid: 0 }
    let servers: string | undefined
    while (servers === undefined) {
      const line = await next()
      const [, id, pid] = /^server (\d) +leader .* process (\d+)$/.exec(line) ?? []
      if (id !== undefined) leader = { id, pid: Number(pid) }
      servers = /^connection string: (.*)$/.exec(line)?.[1]
    }
    await talk(servers, async (zk) => {
      await zk.create('/before', 'kept')
      process.kill(leader.pid, 'SIGKILL')
      assert.equal(await zk.get('/before'), 'kept')
      await createWithRetries(zk, '/after', 'taken')
    })
    const again = new RegExp(`server ${leader.id} is serving again as follower`)
    for (let line = ''; !again.test(line); line = await next());
    const port = servers.split(',')[Number(leader.id) - 1]
    await talk(port, async (zk) => {
      await zk.sync('/')
      assert.equal(await zk.get('/after'), 'taken')
    })
    child.kill('SIGTERM')
    assert.deepEqual(await exited, { code: 0, errors: '' })
  })

  it('loses nothing when each of three is killed in turn, and a session goes on', async () => {
    const { child, exited, lines } = launch('turns', ['--size', '3', '--client-port', '0'])
    const told = lines[Symbol.asyncIterator]()
    const pids: number[] = []
    while (pids.length < 3) pids.push(Number(await awaitLine(told, /^server \d .* process (\d+)$/)))
    const servers = await awaitLine(told, /^connection string: (.*)$/)
    await talk(servers, async (zk) => {
      await zk.create('/alive', '/alive', { ephemeral: true })
      const paths = ['/alive']
      const write = async (path: string): Promise<void> => {
        await createWithRetries(zk, path, path)
        paths.push(path)
      }
      const { sessionId } = zk
      for (const [index, pid] of pids.entries()) {
        await write(`/before-${index}`)
        process.kill(pid, 'SIGKILL')
        await write(`/after-${index}`)
        await awaitLine(told, new RegExp(`server ${index + 1} is serving again as (\\w+)`))
      }
      assert.equal(zk.sessionId, sessionId)
      for (const server of servers.split(',')) {
        await talk(server, async (reader) => {
          await reader.sync('/')
          assert.deepEqual(await Promise.all(paths.map((path) => reader.get(path))), paths)
        })
      }
    })
    child.kill('SIGTERM')
    assert.deepEqual(await exited, { code: 0, errors: '' })
  })

  it('exits with 2 for arguments that make no sense', async () => {
    const { code, errors } = await launch('none', ['--size', '12']).exited
    assert.equal(code, 2)
    assert.match(errors, /Invalid --size "12": expected a whole number from 1 to 9/)
  })
})

/** Starts the ensemble, runs the command that it prints, and stops it. */
async function paste(args: readonly string[], command: string): Promise<string> {
  const { child, exited, lines } = launch("it's secure", args)
  const printed = await awaitLine(
    lines[Symbol.asyncIterator](),
    /^connect with: .*?quorate (shell .*)/,
  )
  const script = `"$@" ${printed} ${command}`
  const { stdout } = await promisify(execFile)('sh', [
    '-c',
    script,
    'sh',
    process.execPath,
    ...quorate,
  ])
  child.kill('SIGTERM')
  assert.equal((await exited).code, 0)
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
