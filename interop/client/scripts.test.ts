/** The commands for scripts as processes: their streams, signals and exit codes, against Quorate and Apache ZooKeeper. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { Mutex } from '@quorate/recipes'
import { startServer, type TestServer } from '@quorate/testkit'
import { ChildProgram } from '../../harness/child-program.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { serversOfEitherKind } from '../../harness/servers-under-test.ts'
import { type ProxyOptions, TcpProxy } from '../../harness/tcp-proxy.ts'
import { until } from '../../harness/wait.ts'

const directory = scratchDirectory('scripts')
const timeout = 120_000
const someCursor = 'c-_8BovOIxw'

/** Runs a shell script in a session of its own, so that it has no terminal. `$Q` is the command. */
function start(servers: string, script: string, onTerminal = false): Promise<ChildProgram> {
  const environment = { Q: quorate.prefix[0], QUORATE_SERVERS: servers, SHELL: '/bin/sh' }
  const [command, ...args] = onTerminal
    ? ['script', '-qfec', script, '/dev/null']
    : ['sh', '-c', script]
  return ChildProgram.start({ command, args, environment, directory, isGroup: true })
}

function isRunning(pid: string): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

/** Prints the lock's node, then its own ID and those of a child and an orphan. All three ignore SIGTERM and SIGHUP. */
writeFileSync(
  join(directory, 'stubborn.sh'),
  `trap '' TERM HUP
orphan=$(sleep 120 >/dev/null & echo $!)
sleep 120 &
echo "job $QUORATE_LOCK_NODE $$ $! $orphan."
wait`,
)

async function stubbornJob(holder: ChildProgram) {
  const [, node, pids] = await holder.awaitOutput(/job (\S+) ([\d ]+)\./)
  return { node: node!, pids: pids!.split(' ') }
}

for (const kind of serversOfEitherKind)
  describe(`the commands for scripts against ${kind.name}`, { timeout, concurrency: true }, () => {
    let server: ServerProcess
    let zk: ZooKeeper
    before(async () => {
      server = await kind.start({ properties: { 'zookeeper.extendedTypesEnabled': 'true' } })
      zk = new ZooKeeper(server.address)
    })
    after(async () => {
      await zk.close()
      await server.dispose()
    })

    it('write and read nodes, and pass binary values through', async () => {
      writeFileSync(join(directory, 'binary'), Buffer.from([0, 255, 13, 10, 27, 200]))
      await using shell = await start(
        server.address,
        `"$Q" create /app/blob --parents --ttl 1h < binary
        "$Q" get /app/blob | cmp - binary; echo "same $?"
        printf text | "$Q" set /app/blob --if-version 0
        "$Q" stat /app/blob | grep -E 'dataVersion|dataLength'
        "$Q" ls /app --recursive
        "$Q" delete /app --recursive --json
        "$Q" get /app; echo "missing $?"`,
      )
      await shell.exited
      assert.equal(shell.errors, 'quorate get: /app does not exist. (NoNode)\n')
      assert.equal(
        shell.output,
        '/app/blob\nsame 0\ndataVersion = 1\ndataLength = 4\n/app/blob\n{"path":"/app"}\nmissing 101\n',
      )
    })

    it('list the firings of a job, also from inside its run', async () => {
      await using shell = await start(
        server.address,
        `"$Q" lock /cron/report --once 1 --id first -- false
        "$Q" lock /cron/report --once 2 --id second -- "$Q" jobs /cron/report
        "$Q" jobs /cron
        "$Q" jobs /cron/none; echo "missing $?"`,
      )
      await shell.exited
      assert.match(
        shell.output,
        /^STARTED .*\n.* second .* running .* 2\n.* first .* failed .* 1\nJOB .*\n\/cron\/report .* second .* succeeded .* 2\nmissing 101\n$/,
      )
    })

    for (const [index, script] of [
      'false | "$Q" set $node',
      'false | "$Q" set $node - --if-version 0',
      'false | "$Q" set $node --create',
      '"$Q" set $node $UNSET < /dev/null',
      '"$Q" set $node <&-',
      'false | "$Q" create $node/child -',
    ].entries())
      it(`refuse empty input: ${script}`, async () => {
        const path = await zk.create(`/kept-${index}`, 'before')
        await using shell = await start(server.address, `node=${path}; ${script}`)
        assert.equal((await shell.exited).code, 1)
        assert.match(shell.errors, /pass ''\. \(VALUE_EMPTY\)\n$/)
        assert.equal(await zk.get(path), 'before')
        assert.deepEqual(await zk.children(path), [])
      })

    it('store an explicit empty value, a lone line end, and a new node without data', async () => {
      await using shell = await start(
        server.address,
        `"$Q" create /bare < /dev/null && "$Q" get /bare | wc -c
        echo | "$Q" set /bare && "$Q" get /bare | wc -c
        false | "$Q" set /bare '' && "$Q" get /bare | wc -c`,
      )
      await shell.exited
      assert.deepEqual([shell.output, shell.errors], ['/bare\n0\n1\n0\n', ''])
    })

    it('leave the tree alone if an unset variable makes deleteall name the root', async () => {
      await zk.create('/spared/a/b/c/d', '', { createParents: true })
      await using shell = await start(server.address, '"$Q" shell deleteall /$UNSET -b 1')
      assert.equal((await shell.exited).code, 1)
      assert.deepEqual(await zk.children('/spared/a/b/c'), ['d'])
    })

    it('watch a node that does not exist yet', async () => {
      await using watch = await start(server.address, 'exec "$Q" watch /later --count 1 2>&1')
      await watch.awaitOutput(/Watching/)
      await zk.create('/later', 'two\nlines')
      assert.equal((await watch.exited).code, 0)
      assert.match(watch.output, /^created\t\/later\ttwo\\nlines\n$/m)
    })

    it('resume a watch from a cursor, which Apache ZooKeeper refuses', async () => {
      await zk.create('/resumed', 'old')
      using stream = zk.changes('/resumed')
      const isApache = kind.name !== 'Quorate'
      if (isApache) {
        await assert.rejects(stream.next(), { code: 'Unimplemented' })
        await assert.rejects(zk.history('/resumed'), { code: 'Unimplemented' })
      } else await stream.opened()
      const script = `exec "$Q" watch /resumed --count 1 --from ${stream.cursor ?? someCursor}`
      await zk.set('/resumed', 'new')
      await using watch = await start(server.address, script)
      const { code } = await watch.exited
      assert.deepEqual([code, watch.output], isApache ? [1, ''] : [0, 'changed\t/resumed\tnew\n'])
      assert.match(watch.errors, isApache ? /--from needs .*\(Unimplemented\)/ : /Watching/)
    })

    it('elect one leader after the other, and observe them', async () => {
      await using observer = await start(server.address, 'exec "$Q" elect /leader --observe')
      await observer.awaitOutput(/^\n$/)
      await using first = await start(server.address, 'exec "$Q" elect /leader one')
      await first.awaitOutput(/^one\n$/)
      await using second = await start(server.address, 'exec "$Q" elect /leader two -- cat')
      await until(async () => (await zk.children('/leader')).length === 2)
      await observer.awaitOutput(/one\n$/)
      await first.stop(timeout)
      await observer.awaitOutput(/two\n$/)
      second.child.stdin!.end('input')
      await second.exited
      assert.deepEqual([first.exitCode, second.exitCode, second.output], [0, 0, 'input'])
      await observer.awaitOutput(/^\none\ntwo\n\n$/)
    })

    // One server is tried with a terminal and the other without, since the server makes no difference to that.
    const onTerminal = kind.name === 'Quorate'
    it('kill all processes of a command whose lock is lost', async () => {
      const script = 'exec "$Q" lock /lost -- sh stubborn.sh'
      await using holder = await start(server.address, script, onTerminal)
      const { node, pids } = await stubbornJob(holder)
      await zk.delete(node)
      assert.equal((await holder.exited).code, 125)
      assert.deepEqual(pids.filter(isRunning), [])
    })
  })

describe('quorate lock on a partitioned ensemble', { timeout }, () => {
  let ensemble: Ensemble
  before(async () => {
    const configuration = ['quorate.partitions=/locks/*', 'quorate.partitions.groups=2']
    ensemble = await Ensemble.start({ ...threeServers, configuration })
  })
  after(() => ensemble.dispose())

  it('forwards a signal, and keeps the lock until the children have exited', async () => {
    const child = `trap "echo trapped; read line; exit" TERM; echo ready; while :; do sleep 1; done`
    const script = `exec "$Q" lock /locks/signal -- sh -c 'sh -c "$0"; echo next' '${child}'`
    await using holder = await start(ensemble.connectString, script)
    await using zk = new ZooKeeper(ensemble.connectString)
    await holder.awaitOutput(/ready/)
    holder.signal('SIGTERM')
    await holder.awaitOutput(/trapped/)
    assert.equal((await zk.children('/locks/signal', { read: 'linearizable' })).length, 1)
    holder.write('\n')
    assert.equal((await holder.exited).code, 143)
    assert.equal(holder.output, 'ready\ntrapped\n')
  })

  it('joins the queue again if it loses its place', async () => {
    await using zk = new ZooKeeper(ensemble.connectString)
    const held = await new Mutex(zk, '/locks/place').acquire()
    await using waiter = await start(ensemble.connectString, 'exec "$Q" lock /locks/place -- true')
    const place = await waiter.eventually('its node', async () =>
      (await zk.subtree('/locks/place')).slice(1).find((path) => path !== held.path),
    )
    await zk.delete(place)
    await held.release()
    assert.equal((await waiter.exited).code, 0)
  })

  it('takes its command with it when it is killed', async () => {
    const script = 'exec "$Q" lock /locks/killed -- sh stubborn.sh'
    await using holder = await start(ensemble.connectString, script)
    const { pids } = await stubbornJob(holder)
    await holder.kill()
    await until(() => !pids.some(isRunning))
  })

  it('leaves the terminal to its command', async () => {
    const command = `trap "exit 9" INT; read line </dev/tty; echo "got $line"; while :; do sleep 1; done`
    const script = `exec "$Q" lock /locks/terminal -- sh -c '${command}'`
    await using holder = await start(ensemble.connectString, script, true)
    holder.write('keys\n')
    await holder.awaitOutput(/got keys/)
    holder.write('\u0003')
    assert.equal((await holder.exited).code, 9)
  })

  it('excludes a second process through a leader kill', async () => {
    const command = `echo "begin $QUORATE_FENCING_TOKEN" | tee -a turns; read line; echo end >> turns`
    const script = `exec "$Q" lock /locks/turns -- sh -c '${command}'`
    const leader = await ensemble.awaitLeader()
    await using first = await start(ensemble.connectString, script)
    const [, firstToken] = await first.awaitOutput(/begin (\d+)\n/)
    await using second = await start(ensemble.connectString, script)
    const others = ensemble.members.filter((member) => member !== leader)
    await using zk = new ZooKeeper(others.map(({ address }) => address).join(','))
    const queue = () => zk.children('/locks/turns', { read: 'linearizable' })
    await until(async () => (await queue()).length === 2)
    const queued = await queue()

    await leader.kill()
    await ensemble.awaitLeader()
    await ensemble.awaitServing()
    assert.deepEqual((await queue()).toSorted(), queued.toSorted())
    first.write('\n')
    const [, secondToken] = await second.awaitOutput(/begin (\d+)\n/)
    second.write('\n')
    await Promise.all([first.exited, second.exited])

    assert.deepEqual([first.exitCode, second.exitCode], [0, 0])
    const turns = readFileSync(join(directory, 'turns'), 'utf8')
    assert.equal(turns, `begin ${firstToken}\nend\nbegin ${secondToken}\nend\n`)
    assert.ok(Number(secondToken) > Number(firstToken))
  })
})

describe('lock and elect under a service manager', { timeout }, () => {
  let server: TestServer
  before(async () => {
    server = await startServer({ settings: { tickTime: '100', maxSessionTimeout: '30000' } })
  })
  after(() => server.close())

  it('keep a standby and its login through an outage that outlasts two sessions', async () => {
    let isDown = false
    await using proxy = await TcpProxy.start(server.port, {
      forward: (client, dial) => (isDown ? client.destroy() : client.pipe(dial()).pipe(client)),
    })
    const zk = await server.client()
    const held = await new Mutex(zk, '/outage').acquire()
    const options = '--session-timeout 3s --digest-user a --acl auth::cdr --acl world:anyone:r'
    const script = `QUORATE_DIGEST_PASSWORD=b exec "$Q" elect /outage ${options} -- true 2>&1`
    await using standby = await start(proxy.address, script)
    await standby.eventually('its node', async () => (await zk.children('/outage')).at(1))
    isDown = true
    proxy.cut()
    await standby.awaitOutput(/Still waiting/)
    isDown = false
    await held.release()
    assert.equal((await standby.exited).code, 0)
  })

  it('ignore reload signals while waiting, and then pass them to the command alone', async () => {
    const names = ['HUP', 'USR1', 'USR2', 'ALRM', 'WINCH', 'TTIN'] as const
    const zk = await server.client()
    const held = await new Mutex(zk, '/reload').acquire()
    const traps = names.map((name) => `trap "echo ${name}" ${name}`).join('; ')
    const command = `${traps}; sleep 120 & echo ready; while kill -0 $!; do wait; done`
    const script = `exec "$Q" elect /reload -- sh -c '${command}'`
    await using holder = await start(server.connectString, script)
    await holder.eventually('its node', async () => (await zk.children('/reload')).at(1))
    for (const name of names) holder.signal(`SIG${name}`)
    await held.release()
    await holder.awaitOutput(/ready/)
    for (const name of names) {
      holder.signal(`SIG${name}`)
      await holder.awaitOutput(new RegExp(name))
    }
    holder.signal('SIGTERM')
    assert.deepEqual([(await holder.exited).code, holder.errors], [143, ''])
  })

  it('pass on the inherited descriptors, and no others', async () => {
    const command = 'cat <&3; echo nine >&9; test $LISTEN_PID = $$ && ls -mv /proc/$$/fd; true'
    await using shell = await start(
      server.connectString,
      `echo three > input; LISTEN_PID=$$ exec "$Q" lock /fds -- sh -c '${command}' 3<input 9>&1`,
    )
    await shell.awaitOutput(/^three\nnine\n0, 1, 2, 3, 9(?!, 1\d\b)/)
  })

  for (const [victim, onTerminal] of [
    ['lock', false],
    ['lock', true],
    ['command', false],
  ] as const)
    it(`stop orphans in other groups after kill -9 of the ${victim}, terminal: ${onTerminal}`, async () => {
      writeFileSync(join(directory, 'worker.sh'), 'echo "pids $1 $$."; exec sleep 120')
      const target = victim === 'lock' ? '$PPID' : '$$'
      const command = `(timeout 120 setsid sh worker.sh ${target} &); sleep 120`
      const script = `"$Q" lock /orphans/$$ -- sh -c '${command}'; read line`
      await using shell = await start(server.connectString, script, onTerminal)
      const [, pid, worker] = await shell.awaitOutput(/pids (\d+) (\d+)\./)
      process.kill(Number(pid), 'SIGKILL')
      await until(() => !isRunning(worker!))
      shell.write('\n')
      assert.equal((await shell.exited).code, 0)
    })

  it('stop the orphans of a killed lock before the lock is free', async () => {
    writeFileSync(join(directory, 'orphan.sh'), 'echo "orphan $$."; exec sleep 120')
    const command = '(timeout 120 sh orphan.sh &); sleep 120'
    const script = `exec "$Q" lock /killed --session-timeout 4s -- sh -c '${command}'`
    await using holder = await start(server.connectString, script)
    const [, orphan] = await holder.awaitOutput(/orphan (\d+)\./)
    process.kill(holder.pid, 'SIGKILL')
    await using _ = await new Mutex(await server.client(), '/killed').acquire()
    assert.equal(isRunning(orphan!), false)
  })

  it('pass SIGUSR1 to the command of lock, and keep the lock', async () => {
    const command =
      'trap "echo reopened" USR1; sleep 120 & echo ready; while kill -0 $!; do wait; done'
    await using holder = await start(
      server.connectString,
      `exec "$Q" lock /usr1 -- sh -c '${command}'`,
    )
    await holder.awaitOutput(/ready/)
    holder.signal('SIGUSR1')
    await holder.awaitOutput(/reopened/)
    assert.equal((await (await server.client()).children('/usr1')).length, 1)
    holder.signal('SIGTERM')
    assert.equal((await holder.exited).code, 143)
  })

  it('share a lock and an election with kazoo', async () => {
    writeFileSync(
      join(directory, 'contend.py'),
      `import os, subprocess
from kazoo.client import KazooClient
zk = KazooClient(os.environ['QUORATE_SERVERS'])
zk.start()
lock = zk.Lock('/kazoo', 'python')
for name in 'lock', 'elect':
    words = [os.environ['Q'], name, '/kazoo', '--layout', 'kazoo']
    with subprocess.Popen(words, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        print(lock.acquire(blocking=False), len(zk.Election('/kazoo').contenders()))
        holder.terminate()
with lock:
    print(subprocess.call(words + ['--wait', '0']), flush=True)
    subprocess.call(words + ['--leader'])
zk.stop()`,
    )
    await using python = await start(server.connectString, 'exec /usr/bin/python3 contend.py')
    await python.exited
    assert.equal(python.output, 'False 1\nFalse 1\n124\npython\n')
  })

  it('pass over a frozen server with TLS and SASL', async () => {
    await using secure = await startServer({ tls: true, saslUsers: { user: 'secret' } })
    let dialCount = 0
    const forward: ProxyOptions['forward'] = (client, dial) =>
      dialCount++ > 0 && client.pipe(dial()).pipe(client)
    await using first = await TcpProxy.start(secure.port, { forward })
    await using second = await TcpProxy.start(secure.port, { forward })
    await using zk = new ZooKeeper(`${first.address},${second.address}`, {
      tls: await secure.certificate(),
      sasl: { username: 'user', password: 'secret' },
      deadlineMs: 9_000,
    })
    assert.notEqual(await zk.exists('/'), null)
  })
})
