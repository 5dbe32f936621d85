/** `quorate server` as its own process: what it prints, and what it exits with. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import type { ChildProgram } from '../../../../harness/child-program.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { freePort, freePorts } from '../../../../harness/ports.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { until } from '../../../../harness/wait.ts'
import { memberMode } from '../../src/ensemble/member-mode.ts'
import { exitOf } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { jsonLines } from '../tool-run.ts'

const root = scratchFolder()

function launch(args: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  const adminPort = args.includes('--check') ? [] : ['--set=admin.serverPort=0']
  const environment = { JVMFLAGS: '', SERVER_JVMFLAGS: '', ...variables }
  return quorateFromSource.start(['server', ...adminPort, ...args], {
    directory: root,
    environment,
  })
}

function logCodes({ output }: ChildProgram): readonly string[] {
  return jsonLines(output).map(({ code }) => code as string)
}

async function takePort(): Promise<{ readonly taken: Server; readonly port: number }> {
  const taken = createServer()
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve))
  return { taken, port: (taken.address() as { port: number }).port }
}

/** A server that has closed its port after the signal, and waits for its log to be read. */
async function stoppingWithStalledLog(signal: NodeJS.Signals) {
  const file = join(root, `${'unread'.repeat(40)}.cfg`)
  const port = await freePort()
  const keys = ['dataDir=unread', `clientPort=${port}`, 'clientPortAddress=127.0.0.1']
  // Each of these causes a warning, and together they fill the pipe.
  const lines = Array.from({ length: 900 }, (_, i) => `metricsProvider.${i}${'x'.repeat(100)}=x`)
  writeFileSync(file, [...keys, ...lines].join('\n'))
  const adminPort = await freePort()
  const server = await launch([file, '--stop-with-stdin', `--set=admin.serverPort=${adminPort}`])
  server.child.stdout!.pause()
  // The client port answers a moment before the start is complete, and a stop in between leaves it open until the exit.
  const readiness = `http://127.0.0.1:${adminPort}/readyz`
  await until(() =>
    fetch(readiness).then(
      ({ ok }) => ok,
      () => false,
    ),
  )
  server.signal(signal)
  await until(async () => (await memberMode(port)) === undefined)
  return server
}

describe('quorate server', () => {
  it('serves without a configuration, reports its port, and stops for SIGTERM with 0', async () => {
    await using server = await launch(['--client-port', '0', '--data-dir', 'plain'])
    const { port } = await server.awaitLogRecord('SERVER_SERVING')
    assert.match(await fourLetterWord(port as number, 'srvr'), /Mode: standalone/)
    server.signal('SIGTERM')
    assert.deepEqual(await exitOf(server), { code: 0, errors: '' })
  })

  it('serves probes, and exits with 4 if its configured admin port is taken', async () => {
    await using server = await launch(['--client-port', '0', '--data-dir', 'admin'])
    const { url } = await server.awaitLogRecord('ADMIN_SERVING')
    assert.equal((await fetch(`${String(url)}/livez`)).status, 200)
    const port = `--set=admin.serverPort=${new URL(url as string).port}`
    await using second = await launch(['--client-port', '0', '--data-dir', 'second', port])
    const { code, errors } = await exitOf(second)
    assert.equal(code, 4)
    assert.match(errors, /is in use.*ADMIN_PORT_UNAVAILABLE/)
  })

  it('stops cleanly when its standard input ends, with --stop-with-stdin', async () => {
    await using server = await launch(['--stop-with-stdin', '--client-port=0', '--data-dir=stdin'])
    await server.awaitLogRecord('SERVER_SERVING')
    server.child.stdin!.end()
    assert.equal((await exitOf(server)).code, 0)
    assert.equal(logCodes(server).at(-1), 'SERVER_STOPPED')
  })

  it('exits after SIGTERM even if the reader of its log has stalled', async () => {
    await using server = await stoppingWithStalledLog('SIGTERM')
    // Neither of these is an operator's request to hurry.
    server.signal('SIGHUP')
    server.child.stdin!.end()
    assert.deepEqual(await once(server.child, 'exit'), [0, null])
  })

  it('exits at once when SIGTERM follows SIGINT', async () => {
    await using server = await stoppingWithStalledLog('SIGINT')
    server.signal('SIGTERM')
    assert.deepEqual(await once(server.child, 'exit'), [null, 'SIGTERM'])
  })

  it('stops in order when its terminal goes, unless it is to outlive it', async () => {
    const args = ['--client-port', '0', '--data-dir', 'hangup']
    await using first = await launch(args)
    await first.awaitLogRecord('SERVER_SERVING')
    first.signal('SIGHUP')
    assert.equal((await exitOf(first)).code, 0)

    await using second = await launch(args, { QUORATE_IGNORES_SIGHUP: 'yes' })
    const { port } = await second.awaitLogRecord('SERVER_SERVING')
    second.signal('SIGHUP')
    assert.match(await fourLetterWord(port as number, 'srvr'), /Mode: standalone/)
    second.signal('SIGTERM')
    assert.equal((await exitOf(second)).code, 0)
  })

  it('continues at SIGQUIT, by which servers in Java are asked for their threads', async () => {
    await using server = await launch(['--client-port', '0', '--data-dir', 'quit'])
    const { port } = await server.awaitLogRecord('SERVER_SERVING')
    server.signal('SIGQUIT')
    assert.match(await fourLetterWord(port as number, 'srvr'), /Mode: standalone/)
    server.signal('SIGTERM')
    assert.equal((await exitOf(server)).code, 0)
  })

  it('says what holds up its start, and can be stopped meanwhile', async () => {
    mkdirSync(join(root, 'waiting'))
    writeFileSync(join(root, 'waiting', 'myid'), '1')
    const file = join(root, 'waiting.cfg')
    const { taken, port } = await takePort()
    taken.unref()
    const quorumPort = await freePort()
    const servers = [1, 2, 3].map(
      (id) => `server.${id}=127.0.0.1:${quorumPort}:${port};127.0.0.1:0`,
    )
    const keys = ['dataDir=waiting', 'initLimit=5', 'syncLimit=5', 'electionPortBindRetry=0']
    writeFileSync(file, [...keys, ...servers].join('\n'))
    await using server = await launch([file])
    const { msg } = await server.awaitLogRecord('PEER_ADDRESS_UNAVAILABLE')
    assert.match(msg as string, new RegExp(`election port 127.0.0.1:${port}`))
    server.signal('SIGTERM')
    assert.deepEqual(await exitOf(server), { code: 0, errors: '' })
    taken.close()
  })

  it('does not say that it serves while it looks for a leader', async () => {
    mkdirSync(join(root, 'lonely'))
    writeFileSync(join(root, 'lonely', 'myid'), '1')
    const file = join(root, 'lonely.cfg')
    const [quorumPort, electionPort] = await freePorts(2)
    const own = `server.1=127.0.0.1:${quorumPort}:${electionPort};127.0.0.1:0`
    const keys = ['dataDir=lonely', 'initLimit=5', 'syncLimit=5', own]
    const ports = [...(await freePorts(4))]
    const others = [2, 3].map((id) => `server.${id}=127.0.0.1:${ports.pop()}:${ports.pop()}`)
    writeFileSync(file, [...keys, ...others].join('\n'))
    await using server = await launch([file])
    const { msg } = await server.awaitLogRecord('SERVER_SERVING')
    assert.match(msg as string, / The version is \d+\.\d+\.\d+/)
    assert.match(
      msg as string,
      /^Listening for clients on 127\.0\.0\.1:\d+ .* once a leader is elected\.$/,
    )
  })

  it('writes its log in order, and last why it ended', async () => {
    const { taken, port } = await takePort()
    await using server = await launch(['--client-port', String(port), '--data-dir', 'order'])
    await server.exited
    taken.close()
    assert.deepEqual(logCodes(server), [
      'ADMIN_SERVING',
      'ADMINISTRATOR_READY',
      'RECOVERED',
      'CLIENT_PORT_UNAVAILABLE',
    ])
    assert.equal((await exitOf(server)).code, 1)
  })

  it('reads zoo.cfg and JVMFLAGS, and lets --set win', async () => {
    const file = join(root, 'zoo.cfg')
    writeFileSync(file, 'dataDir=from-file\nclientPort=1\nclientPortAddress=127.0.0.1\n')
    const flags = ['--set', 'clientPort=0', '--set', 'tickTime=700']
    await using server = await launch([file, ...flags], {
      JVMFLAGS: '-Dzookeeper.4lw.commands.whitelist=conf',
    })
    const { port } = await server.awaitLogRecord('SERVER_SERVING')
    assert.match(
      await fourLetterWord(port as number, 'conf'),
      /from-file\/version-2\n.*\ntickTime=700\n/s,
    )
    server.signal('SIGINT')
    assert.equal((await exitOf(server)).code, 0)
  })

  it('can be killed and started again on the same data', async () => {
    const args = ['--client-port', '0', '--data-dir', 'killed']
    await using first = await launch(args)
    await first.awaitLogRecord('SERVER_SERVING')
    first.signal('SIGKILL')
    await exitOf(first)
    await using second = await launch(args)
    await second.awaitLogRecord('SERVER_SERVING')
  })

  it('exits with 3 when its data directory is in use', async () => {
    const args = ['--client-port', '0', '--data-dir', 'held']
    await using first = await launch(args)
    await first.awaitLogRecord('SERVER_SERVING')
    await using second = await launch(args)
    const line = await second.awaitLogRecord('DATA_DIRECTORY_IN_USE')
    assert.equal(line['level'], 60)
    const { code, errors } = await exitOf(second)
    assert.equal(code, 3)
    assert.match(errors, /is in use by process \d+.*DATA_DIRECTORY_IN_USE/)
  })

  it('exits with 2 for a configuration or a command line that is invalid', async () => {
    const file = join(root, 'bad.cfg')
    writeFileSync(file, 'dataDir=x\nclientPort=maybe\n')
    const ensemble = join(root, 'ensemble.cfg')
    writeFileSync(
      ensemble,
      'dataDir=x\nclientPort=1\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n',
    )
    for (const [args, message] of [
      [[file], /bad\.cfg line 2: clientPort=maybe is not valid.*\(CONFIG_VALUE_INVALID\)/],
      [[ensemble], /initLimit is not set.*\(CONFIG_KEY_MISSING\)/],
      [[join(root, 'missing.cfg')], /cannot be read: it does not exist.*\(CONFIG_UNREADABLE\)/],
      [['--set', 'x'], /--set expects NAME=VALUE.*\(COMMAND_LINE_INVALID\)/],
      [['--port', '1'], /COMMAND_LINE_INVALID/],
      [['a', 'b'], /expected at most 1, but got 2/],
    ] as const) {
      const { code, errors } = await exitOf(await launch(args))
      assert.equal(code, 2, errors)
      assert.match(errors, message)
    }
  })

  it('shows the warnings that explain why it refuses a configuration', async () => {
    const file = join(root, 'misspelt.cfg')
    writeFileSync(file, 'datadir=x\nclientPort=0\n')
    const { code, errors } = await exitOf(await launch(['--check', file]))
    assert.equal(code, 2)
    assert.match(
      errors,
      /^warning: .*Did you mean dataDir\?.*\nquorate server: .*CONFIG_KEY_MISSING/,
    )
  })

  it('prints settings, origins and warnings for --check, and changes nothing', async () => {
    const directory = mkdtempSync(join(root, 'check-'))
    const file = join(directory, 'zoo.cfg')
    const { taken, port } = await takePort()
    const keys = `dataDir=${directory}/data\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`
    writeFileSync(file, `${keys}preAllocSize=64M\nssl.keyStore.password=walnut\n`)
    writeFileSync(join(directory, 'java.env'), 'JVMFLAGS=-Djute.maxbuffer=0x400000\n')
    await using server = await launch(['--check', file, '--set', 'tickTime=700'])
    await server.exited
    const report = server.output.trimEnd()
    taken.close()
    assert.deepEqual(await exitOf(server), { code: 0, errors: '' })
    for (const row of [
      /^ {2}clientPort=\d+ +\S+zoo\.cfg line 2$/m,
      /^ {2}tickTime=700 +--set$/m,
      /^ {2}jute\.maxbuffer=4194304 +JVMFLAGS in \S+java\.env line 1$/m,
      /^ {2}maxSessionTimeout=14000 +default$/m,
      /^Settings without effect\n {2}ssl\.keyStore\.password=<hidden> /m,
      /^Data\n {2}dataDir is \/\S+\/data \(does not exist\)$/m,
      /^warning: .*preAllocSize=64M is not valid.*\(CONFIG_VALUE_IGNORED\)$/m,
      /valid for a standalone server, with 2 warnings\.$/,
    ]) {
      assert.match(report, row)
    }
    assert.deepEqual(readdirSync(directory).toSorted(), ['java.env', 'zoo.cfg'])
  })

  it("gives the backup process the variables that the service's file exports", async () => {
    const directory = mkdtempSync(join(root, 'unit-'))
    const requests: string[] = []
    await using store = createHttpServer((request, response) => {
      requests.push(request.headers.authorization ?? '')
      response.writeHead(503).end()
    }).listen(0, '127.0.0.1')
    await once(store, 'listening')
    const keys = 'export AWS_ACCESS_KEY_ID=shop\nexport AWS_SECRET_ACCESS_KEY=walnut\n'
    writeFileSync(join(directory, 'defaults'), keys)
    const args = ['--client-port', '0', '--data-dir', join(directory, 'data')]
    await using server = await launch([...args, '--set=quorate.backup.dir=s3://bucket/a'], {
      QUORATE_UNIT_DIRECTORY: directory,
      AWS_ACCESS_KEY_ID: undefined,
      AWS_SECRET_ACCESS_KEY: undefined,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_ENDPOINT_URL: `http://127.0.0.1:${(store.address() as { port: number }).port}`,
      AWS_REGION: 'us-east-1',
    })
    await until(() => requests.length > 0)
    assert.match(requests[0], /Credential=shop\//)
    assert.doesNotMatch(server.output, /walnut/)
  })

  it('says how it is used', async () => {
    await using server = await launch(['--help'])
    assert.equal((await exitOf(server)).code, 0)
    assert.match(server.output, /^Usage: quorate server /)
  })
})
